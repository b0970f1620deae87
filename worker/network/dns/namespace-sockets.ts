/**
 * Opens the DNS server's sockets in a task's network namespace and redirects the task's queries to
 * them, so that no firewall and no other program of the host is on the way.
 */
import { spawn } from "node:child_process";
import { createSocket, type Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, createServer, type Server } from "node:net";

import { Limiter } from "../../../shared/async/limiter.js";
import { isIpv6 } from "../../../shared/model/node-networks.js";
import type { Family } from "../kernel/core/table-changes.js";
import { type Namespace, namespaceOf } from "../kernel/kernel.js";
import { LIST_ADDRESSES, parseAddresses } from "../netlink/core/route-messages.js";
import type { Rule, TaskTable } from "../netlink/core/task-rules.js";
import { NetlinkSocket } from "../netlink/netlink-socket.js";
import { openBound, readSysctl } from "../netlink/system-calls.js";
import { TaskRuleset } from "../netlink/task-ruleset.js";
import { ENGINE_RESOLVER } from "./core/dns-state.js";

export type TaskSocket = UdpSocket | Server;

export interface SocketRequest {
  /** The task's first process. */
  readonly pid: number;
  /** The task's addresses. */
  readonly addresses: readonly string[];
  /** The name servers to answer for. */
  readonly gateways: readonly string[];
}

/** This chain comes before the chain of virtual addresses at -100. */
const PRIORITY = -110;
const LOOPBACK = { ip: "127.0.0.1", ip6: "::1" } as const;
const PROTOCOLS = ["udp", "tcp"] as const;
const DNS_PORT = 53;
/** A program that hangs would keep the task's namespace alive. */
const CONNTRACK_LIMIT_MS = 30_000;
/**
 * Few runs of `conntrack` are allowed at once. Each walks the flows of the whole host, and a new
 * DNS server needs one for every busy task.
 */
const conntracks = new Limiter(2);

/**
 * @param serve gets each socket before a query can reach it, and closes it, also after a failure
 * @throws Error if the namespace is not the task's, or the kernel refused
 */
export async function openSockets(
  { addresses, gateways, pid }: SocketRequest,
  serve: (socket: TaskSocket) => void,
): Promise<void> {
  const namespace = namespaceOf(pid);
  using rules = await TaskRuleset.open(namespace);
  await checkAddresses(namespace, addresses);
  for (const family of ["ip", "ip6"] as const) {
    const own = [...gateways, ENGINE_RESOLVER].filter(
      (address) => isIpv6(address) === (family === "ip6"),
    );
    if (own.length === 0) continue;
    const ports = { udp: 0, tcp: 0 };
    for (const protocol of PROTOCOLS) {
      const socket = await listen(namespace, protocol, family);
      ports[protocol] = (socket.address() as AddressInfo).port;
      serve(socket);
    }
    await rules.change(undefined, redirectTable(family, own, ports));
  }
  const flows = await readSysctl(namespace, "netfilter/nf_conntrack_count").catch(() => "unknown");
  if (flows !== "0") await conntracks.run(() => forgetQueries(namespace));
}

/** The process id may have been reused, perhaps by a process of the host. */
async function checkAddresses(namespace: Namespace, addresses: readonly string[]): Promise<void> {
  using socket = await NetlinkSocket.open(namespace, "route");
  const present = parseAddresses(await socket.dump(LIST_ADDRESSES));
  if (!addresses.some((address) => present.has(address)))
    throw new Error("the process is not in the namespace of its task");
}

async function listen(
  namespace: Namespace,
  protocol: "tcp" | "udp",
  family: Family,
): Promise<TaskSocket> {
  const fd = await openBound(namespace, protocol, LOOPBACK[family]);
  const socket =
    protocol === "tcp" ? createServer() : createSocket(family === "ip" ? "udp4" : "udp6");
  const listening = once(socket, "listening");
  if ("listen" in socket) socket.listen({ fd });
  else socket.bind({ fd });
  await listening;
  return socket;
}

function redirectTable(
  family: Family,
  gateways: readonly string[],
  ports: Readonly<Record<"udp" | "tcp", number>>,
): TaskTable {
  const rules = gateways.flatMap((address) =>
    PROTOCOLS.map((protocol): Rule => [
      { kind: "daddr", address },
      { kind: "meta l4proto", protocol },
      { kind: "dport", port: DNS_PORT },
      { kind: "redirect to", port: ports[protocol] },
    ]),
  );
  const chain = { output: { type: "nat", priority: PRIORITY }, rules } as const;
  return { family, name: "skep_dns", sets: new Map(), chains: new Map([["output", chain]]) };
}

/**
 * The kernel decides once per flow whether to redirect it: a query that the host's firewall has
 * dropped would be repeated the same way until the client gives up. Redirected flows stay, or the
 * answers on their way would come from a port that the client did not ask.
 */
async function forgetQueries(namespace: Namespace): Promise<void> {
  const notRedirected = ["-p", "udp", "--dport", "53", "--reply-port-src", "53"];
  const command = [`--net=${namespace}`, "--", "conntrack", "-D", ...notRedirected];
  const program = spawn("nsenter", command, { stdio: "ignore", timeout: CONNTRACK_LIMIT_MS });
  // If `conntrack` is missing, the client's next query is still answered.
  await once(program, "exit").catch(() => undefined);
}
