/**
 * The API socket that systemd opened for this process (`skepd.socket`, sd_listen_fds(3)). It stays
 * open while skepd restarts, so that clients wait instead of failing.
 */
import { readFile, readlink } from "node:fs/promises";

import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";

export interface ActivatedSocket {
  readonly fd: number;
  /** The path of the socket's file. */
  readonly path: string;
}

/** systemd passes sockets from this file descriptor on (`SD_LISTEN_FDS_START`). */
const FIRST_FD = 3;
/** Column of the inode in `/proc/net/unix`; the path follows. */
const INODE_COLUMN = 6;

/**
 * Removes the variables from `env`: they are not meant for programs that this process starts.
 * @returns undefined if this process was started without a socket
 * @throws FailedPreconditionError it has several, or one that is not a unix socket
 */
export async function takeActivatedSocket(
  env: NodeJS.ProcessEnv,
  pid: number,
): Promise<ActivatedSocket | undefined> {
  const { LISTEN_FDS: count, LISTEN_PID: owner } = env;
  for (const name of ["LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES"])
    Reflect.deleteProperty(env, name);
  if (count === undefined || owner !== String(pid)) return undefined;
  const path = count === "1" ? await pathOfSocket(FIRST_FD) : undefined;
  if (path === undefined) {
    throw new FailedPreconditionError(
      "systemd passed other sockets than one unix socket: skepd.socket must have one ListenStream= with a path",
    );
  }
  return { fd: FIRST_FD, path };
}

async function pathOfSocket(fd: number): Promise<string | undefined> {
  const [, inode] = /^socket:\[(\d+)\]$/.exec(await readlink(`/proc/self/fd/${fd}`)) ?? [];
  const sockets = (await readFile("/proc/net/unix", "utf8")).split("\n");
  const columns = sockets.map((line) => line.trim().split(/\s+/));
  const found = columns.find((line) => inode !== undefined && line[INODE_COLUMN] === inode);
  return found?.slice(INODE_COLUMN + 1).join(" ") || undefined;
}
