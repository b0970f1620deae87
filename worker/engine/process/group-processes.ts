/** Finds the processes of process groups in /proc. */
import { readdir, readFile } from "node:fs/promises";

export interface GroupProcess {
  readonly pid: number;
  readonly group: number;
  readonly parent: number;
  /** The fields of `/proc/PID/stat` after the name (proc(5)), from the state on. */
  readonly fields: readonly string[];
}

/**
 * proc(5) numbers the fields from 1, and `fields` begins with the third, so each index is 3 less.
 */
const PARENT = 4 - 3;
const GROUP = 5 - 3;

/** Empty on a host without /proc. */
export async function* processesOf(groups: ReadonlySet<number>): AsyncIterable<GroupProcess> {
  const names = groups.size === 0 ? [] : await readdir("/proc").catch(() => []);
  for (const pid of names.filter((name) => /^\d+$/.test(name))) {
    const stat = await readProcFile(`/proc/${pid}/stat`);
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const group = Number(fields[GROUP]);
    if (groups.has(group))
      yield { pid: Number(pid), group, parent: Number(fields[PARENT]), fields };
  }
}

/** The command lines of one group's processes. */
export async function commandsOf(
  group: number,
): Promise<readonly (Pick<GroupProcess, "parent" | "pid"> & { readonly command: string })[]> {
  const found = [];
  for await (const { parent, pid } of processesOf(new Set([group]))) {
    const command = (await readProcFile(`/proc/${pid}/cmdline`)).replaceAll("\0", " ").trim();
    found.push({ command, parent, pid });
  }
  return found;
}

/** Empty if the process has ended. */
export async function readProcFile(path: string): Promise<string> {
  return await readFile(path, "utf8").catch(() => "");
}
