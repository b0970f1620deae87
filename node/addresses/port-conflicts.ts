/** Errors for ports that other programs use, such as a Docker Swarm on the same host. */
import { FailedPreconditionError, UnavailableError } from "../../shared/errors/cluster-error.js";
import { DEFAULT_DATA_PATH } from "../../shared/model/cluster.js";
import { formatHostPort, type HostPort } from "../../shared/rpc/host-port.js";
import type { NetworkCapability } from "../../worker/network/core/network-capability.js";
import { portHolder } from "./port-holder.js";

/** The error of a failed listener, with the program that has the port and the flag to change it. */
export async function explainListenError(error: unknown, address: HostPort): Promise<unknown> {
  if (!(error instanceof UnavailableError) || !error.message.includes("EADDRINUSE")) return error;
  const holder = await portHolder("tcp", address.port);
  const other = formatHostPort({ ...address, port: address.port + 1 });
  return new UnavailableError(
    `cannot listen on ${formatHostPort(address)}: ${described("TCP", address.port, holder)}; choose another port with --listen-addr, such as ${other}`,
    { cause: error },
  );
}

/**
 * The VXLAN devices of a Docker Swarm do not matter: the kernel shares their port, and the networks
 * have other ids.
 *
 * @param port 0 for the default
 * @throws FailedPreconditionError if a program has the port open
 */
export async function checkDataPathPort(port: number, network: NetworkCapability): Promise<void> {
  if (network.kind === "unavailable") return;
  const used = port || DEFAULT_DATA_PATH.port;
  const holder = await portHolder("udp", used);
  if (holder === undefined) return;
  throw new FailedPreconditionError(
    `networks between hosts cannot work: ${described("UDP", used, holder)}; choose another port with --data-path-port, such as ${used + 1}`,
  );
}

function described(protocol: string, port: number, holder = "another program"): string {
  const swarm = holder.startsWith("dockerd ") ? ", for a Docker Swarm on this host" : "";
  return `${protocol} port ${port} is in use by ${holder}${swarm}`;
}
