/**
 * Opens the DNS server's sockets in a task's network namespace and redirects the task's queries to
 * them, so that no firewall and no other program of the host is on the way. Node.js cannot change
 * its own namespace: this part runs as a process in that of the task, and passes the sockets to its
 * parent.
 */
import { spawn } from "node:child_process";
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { networkInterfaces } from "node:os";

import { isIpv6 } from "../../../shared/model/node-networks.js";
import { type NftTable, replaceTable } from "../kernel/core/nft-table.js";
import { ENGINE_RESOLVER } from "./core/dns-state.js";

/** What the process gets as its argument, as JSON. */
export interface SocketRequest {
  /** The task's addresses. */
  readonly addresses: readonly string[];
  /** The name servers to answer for. */
  readonly gateways: readonly string[];
}

/** This chain comes before the chain of virtual addresses at -100. */
const HOOK = "type nat hook output priority -110; policy accept;";
const LOOPBACK = { ip: "127.0.0.1", ip6: "::1" } as const;
/** The count is that of the namespace of the process that reads it. */
const FLOW_COUNT = "/proc/sys/net/netfilter/nf_conntrack_count";

/** @throws Error if this is not the task's namespace, or the kernel refused the rules */
export async function openSockets({ addresses, gateways }: SocketRequest): Promise<void> {
  // The process id may have been reused, perhaps by a process of the host.
  const present = Object.values(networkInterfaces()).flatMap((links) => links ?? []);
  if (!present.some(({ address }) => addresses.includes(address))) {
    throw new Error(`this network namespace has none of ${addresses.join(", ")}`);
  }
  const tables: string[] = [];
  for (const family of ["ip", "ip6"] as const) {
    const answered = [...gateways, ENGINE_RESOLVER];
    const own = answered.filter((server) => isIpv6(server) === (family === "ip6"));
    if (own.length === 0) continue;
    const ports = { udp: await openUdp(family), tcp: await openTcp(family) };
    tables.push(replaceTable(redirectTable(family, own, ports)));
  }
  await applyRules(tables.join(""));
  await forgetQueries();
}

async function openUdp(family: NftTable["family"]): Promise<number> {
  const socket = createSocket(family === "ip" ? "udp4" : "udp6");
  socket.bind(0, LOOPBACK[family]);
  await once(socket, "listening");
  const { port } = socket.address();
  await handOver("udp", socket);
  return port;
}

async function openTcp(family: NftTable["family"]): Promise<number> {
  const server = createServer();
  server.listen(0, LOOPBACK[family]);
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await handOver("tcp", server);
  return port;
}

/** Closes our copy: it would take queries away from the parent until this process ends. */
function handOver(protocol: "udp" | "tcp", handle: Socket | Server): Promise<void> {
  return new Promise((resolve, reject) => {
    process.send?.(protocol, handle, undefined, (error) => {
      handle.close();
      if (error === null) resolve();
      else reject(error);
    });
  });
}

function redirectTable(
  family: NftTable["family"],
  gateways: readonly string[],
  ports: Readonly<Record<"udp" | "tcp", number>>,
): NftTable {
  const rules = (["udp", "tcp"] as const).map(
    (protocol) =>
      `${family} daddr { ${gateways.join(", ")} } ${protocol} dport 53 redirect to :${ports[protocol]}`,
  );
  return {
    family,
    name: "skep_dns",
    sets: new Map(),
    chains: new Map([["output", { hook: HOOK, rules }]]),
  };
}

/**
 * The kernel decides once per flow whether to redirect it: a query that the host's firewall has
 * dropped would be repeated the same way until the client gives up. Redirected flows stay, or the
 * answers on their way would come from a port that the client did not ask.
 */
async function forgetQueries(): Promise<void> {
  // `conntrack` walks the table of the whole host, which takes longer than all the rest.
  if (existsSync(FLOW_COUNT) && Number(readFileSync(FLOW_COUNT, "utf8")) === 0) return;
  const notRedirected = ["-p", "udp", "--dport", "53", "--reply-port-src", "53"];
  const program = spawn("conntrack", ["-D", ...notRedirected], { stdio: "ignore" });
  // Without the program the client's next query is answered.
  await once(program, "exit").catch(() => undefined);
}

/** The rules are an argument, because nftables 0.9.8 cannot open a socket as its standard input. */
async function applyRules(text: string): Promise<void> {
  const nft = spawn("nft", [text], { stdio: ["ignore", "ignore", "inherit"] });
  const [code] = (await once(nft, "exit")) as [number | null];
  if (code !== 0) throw new Error("nft refused the redirection of DNS queries");
}
