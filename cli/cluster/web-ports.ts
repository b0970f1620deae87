/** Tests the ports of the routers from the user's machine, which is usually outside all firewalls. */
import { once } from "node:events";
import { connect, isIPv6 } from "node:net";

import { SECOND_MS } from "../../shared/core/time.js";
import type { Node } from "../../shared/docker-api/node-spec.js";
import { publicAddresses } from "../../shared/model/public-address.js";
import { HTTP_PORT, HTTPS_PORT } from "../../shared/model/router.js";
import { routerSettings } from "../../shared/model/settings/table/router.js";
import { unless } from "../optional-answer.js";
import { type Connection, judgeWebPorts, type WebPortReport } from "./core/web-port-report.js";
import { type Fleet, get, type Host } from "./fleet.js";
import { execRuntime } from "./host-scripts.js";
import type { Installer } from "./installer.js";
import { type FoundCluster, nameOf } from "./running-cluster.js";

const PORTS = [HTTP_PORT, HTTPS_PORT];
/** A router holds back new connections for a second during a reload. */
const CONNECT_LIMIT_MS = 4 * SECOND_MS;

/**
 * A script for Node.js on a host, which listens on the ports until its input ends. It skips a port
 * that another program uses.
 */
const LISTENER = `
const servers = [${PORTS.join()}].map((port) => net.createServer((socket) => socket.destroy()).listen(port));
Promise.allSettled(servers.map((server) => events.once(server, "listening"))).then(() => console.log());
process.stdin.on("end", () => process.exit()).resume();`;

/** Tests the nodes with a router, and all nodes before the first route. */
export async function checkWebPorts(
  fleet: Fleet,
  installer: Installer,
  { cluster, managers }: FoundCluster,
): Promise<WebPortReport> {
  const { Routers = [], Routes = [] } =
    (await fleet.onManager(managers, (client) =>
      unless("missing", get(client, "GET /skep/v1/routes")),
    )) ?? {};
  const hasRoutes = Routes.length > 0;
  const nodes = cluster.nodes.filter(
    ({ ID }) => !hasRoutes || Routers.some(({ NodeID }) => NodeID === ID),
  );
  const tested = nodes.map(async (node) => {
    const host = fleet.hosts.find(({ nodeId }) => nodeId === node.ID);
    const addresses = node.Status.State === "down" ? [] : await addressesOf(node, host);
    const test = (): Promise<Connection[]> => tryPorts(addresses);
    const connections = hasRoutes
      ? await test()
      : host && (await whileListening(host, installer, test));
    const router = Routers.find(({ NodeID }) => NodeID === node.ID);
    return { name: nameOf(node), connections: connections ?? [], routerProblem: router?.Problem };
  });
  return judgeWebPorts(await Promise.all(tested), {
    urls: Routes.map(({ URL }) => URL),
    hasProxy: routerSettings(cluster.swarm.Spec).trustedProxies.length > 0,
  });
}

async function addressesOf(
  { Spec, Status }: Node,
  host: Host | undefined,
): Promise<readonly string[]> {
  const known = publicAddresses(Spec.Labels, Status.Addr ?? "");
  if (known !== undefined) return known;
  const direct = await host?.ssh.directHostname();
  return direct === undefined ? [] : [direct];
}

/**
 * Without a listener, an open port looks like one at which a firewall rejects connections.
 * @returns undefined if the listener does not start
 */
async function whileListening<T>(
  host: Host,
  installer: Installer,
  test: () => Promise<T>,
): Promise<T | undefined> {
  const { child, failure } = host.ssh.start(
    `${execRuntime(installer.runtimeOn(host))} --eval '${LISTENER}'`,
  );
  try {
    const first = await Promise.race([once(child.stdout, "data"), failure]);
    return Array.isArray(first) ? await test() : undefined;
  } finally {
    child.stdin.end();
    await failure;
  }
}

async function tryPorts(addresses: readonly string[]): Promise<Connection[]> {
  const all = await Promise.all(
    addresses.flatMap((address) => PORTS.map((port) => tryPort(address, port))),
  );
  // This machine may lack IPv6.
  return all.filter(
    ({ address, error = "" }) =>
      !(isIPv6(address) && ["EADDRNOTAVAIL", "ENETUNREACH"].includes(error)),
  );
}

async function tryPort(address: string, port: number): Promise<Connection> {
  const signal = AbortSignal.timeout(CONNECT_LIMIT_MS);
  const socket = connect({
    host: address,
    port,
    autoSelectFamilyAttemptTimeout: CONNECT_LIMIT_MS / 2,
  });
  try {
    await once(socket, "connect", { signal });
    return { address, port };
  } catch (cause) {
    const { code = "no code" } = cause as NodeJS.ErrnoException;
    return { address, port, error: signal.aborted ? "timeout" : code };
  } finally {
    socket.destroy();
  }
}
