/** Finds the program that has a port open, for messages about ports in use. */
import { readdir, readFile, readlink } from "node:fs/promises";

const LISTENING = "0A";

/** Columns of `/proc/net/tcp` and `/proc/net/udp` (proc(5)). */
const LOCAL_ADDRESS = 1;
const STATE = 3;
const INODE = 9;

/**
 * `dockerd (pid 21)`; undefined if no program has it open, the kernel has (for a VXLAN device), or
 * the host does not say.
 */
export async function portHolder(
  protocol: "tcp" | "udp",
  port: number,
): Promise<string | undefined> {
  const tables = [protocol, `${protocol}6`].map((name) => textOf(`/proc/net/${name}`));
  const inodes = (await Promise.all(tables)).flatMap((table) => inodesOf(table, protocol, port));
  if (inodes.length === 0) return undefined;
  const sockets = new Set(inodes.map((inode) => `socket:[${inode}]`));
  for (const pid of (await entriesOf("/proc")).filter((name) => /^\d+$/.test(name))) {
    if (!(await hasOpen(pid, sockets))) continue;
    return `${(await textOf(`/proc/${pid}/comm`)).trim()} (pid ${pid})`;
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
