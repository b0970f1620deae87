/** Errors for ports that other programs use, such as a Docker Swarm on the same host. */
import { readdir, readFile, readlink } from "node:fs/promises";

import { FailedPreconditionError, UnavailableError } from "../../shared/errors/cluster-error.js";
import { DEFAULT_DATA_PATH } from "../../shared/model/cluster.js";
import { formatHostPort, type HostPort } from "../../shared/rpc/host-port.js";
import type { NetworkCapability } from "../../worker/network/core/network-capability.js";

/** The error of a failed listener, with the program that has the port and the flag to change it. */
export async function explainListenError(error: unknown, address: HostPort): Promise<unknown> {
  if (!(error instanceof UnavailableError)) return error;
  if ((error.cause as NodeJS.ErrnoException | undefined)?.code !== "EADDRINUSE") return error;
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

interface PortHolder {
  readonly program: string;
  readonly pid: string;
}

function described(protocol: string, port: number, holder: PortHolder | undefined): string {
  const name = holder === undefined ? "another program" : `${holder.program} (pid ${holder.pid})`;
  const swarm = holder?.program === "dockerd" ? ", for a Docker Swarm on this host" : "";
  return `${protocol} port ${port} is in use by ${name}${swarm}`;
}

const LISTENING = "0A";

/** Columns of `/proc/net/tcp` and `/proc/net/udp` (proc(5)). */
const LOCAL_ADDRESS = 1;
const STATE = 3;
const INODE = 9;

/**
 * Finds the program that has a port open.
 * @returns undefined if no program has it open, the kernel has (for a VXLAN device), or
 * the host does not say.
 */
async function portHolder(protocol: "tcp" | "udp", port: number): Promise<PortHolder | undefined> {
  const tables = [protocol, `${protocol}6`].map((name) => textOf(`/proc/thread-self/net/${name}`));
  const inodes = (await Promise.all(tables)).flatMap((table) => inodesOf(table, protocol, port));
  if (inodes.length === 0) return undefined;
  const sockets = new Set(inodes.map((inode) => `socket:[${inode}]`));
  for (const pid of (await entriesOf("/proc")).filter((name) => /^\d+$/.test(name))) {
    if (!(await hasOpen(pid, sockets))) continue;
    return { program: (await textOf(`/proc/${pid}/comm`)).trim(), pid };
  }
  return undefined;
}

function inodesOf(table: string, protocol: "tcp" | "udp", port: number): string[] {
  const suffix = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  return table
    .split("\n")
    .map((line) => line.trim().split(/\s+/))
    .filter(
      (columns) =>
        columns[LOCAL_ADDRESS]?.endsWith(suffix) === true &&
        (protocol === "udp" || columns[STATE] === LISTENING),
    )
    .map((columns) => columns[INODE] ?? "");
}

async function hasOpen(pid: string, sockets: ReadonlySet<string>): Promise<boolean> {
  const folder = `/proc/${pid}/fd`;
  for (const name of await entriesOf(folder)) {
    const target = await readlink(`${folder}/${name}`).catch(() => "");
    if (sockets.has(target)) return true;
  }
  return false;
}

/** Empty for a process that has ended or belongs to another user. */
function entriesOf(folder: string): Promise<string[]> {
  return readdir(folder).catch(() => []);
}

function textOf(path: string): Promise<string> {
  return readFile(path, "utf8").catch(() => "");
}
