/** Processor time and memory of the daemons of a laboratory host, from `/proc`. */
import { readFileSync } from "node:fs";
import { basename } from "node:path";

import { LabCgroups } from "../../deploy/lab/cgroups.js";
import type { Laboratory } from "../../deploy/lab/laboratory.js";
import { labName } from "../../deploy/lab/layout.js";
import { processes } from "../../deploy/provision/processes.mjs";

/** `sysconf(_SC_CLK_TCK)`, which is 100 on every Linux that Node supports. */
const TICKS_PER_S = 100;

/** `programs`: all that `skepd` starts, the DNS server included. */
export type Part = "engine" | "programs" | "skepd";
export type Usage = Readonly<Record<Part, number>>;

/** Seconds since the hosts started, of all of them together. Includes processes that have ended. */
export function processorSeconds(lab: Laboratory, hosts: readonly string[]): Usage {
  const seconds = { engine: 0, programs: 0, skepd: 0 };
  for (const { part, pid } of hosts.flatMap((host) => processesOn(lab, host))) {
    const { own, ofEndedChildren } = secondsOf(pid);
    seconds[part] += own;
    seconds[part === "skepd" ? "programs" : part] += ofEndedChildren;
  }
  return seconds;
}

/** As `processorSeconds`, for all processes of one host together, also those in containers. */
export function wholeHostSeconds(lab: Laboratory, host: string): number {
  const all = new LabCgroups(labName(lab.dir)).pids([host]).map(secondsOf);
  return all.reduce((sum, { own, ofEndedChildren }) => sum + own + ofEndedChildren, 0);
}

function secondsOf(pid: number): { readonly own: number; readonly ofEndedChildren: number } {
  const stat = readProc(pid, "stat");
  // proc(5), fields 14 to 17.
  const fields = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(11, 15)
    .map(Number);
  const [user = 0, system = 0, endedUser = 0, endedSystem = 0] = fields;
  return {
    own: (user + system) / TICKS_PER_S,
    ofEndedChildren: (endedUser + endedSystem) / TICKS_PER_S,
  };
}

/** Resident memory of `skepd`; of the others only what they do not share with any process. */
export function memoryMb(lab: Laboratory, host: string): Usage {
  const memory = { engine: 0, programs: 0, skepd: 0 };
  for (const { part, pid } of processesOn(lab, host)) {
    const field = part === "skepd" ? /VmRSS:\s+(\d+)/ : /RssAnon:\s+(\d+)/;
    memory[part] += Number(field.exec(readProc(pid, "status"))?.[1] ?? 0) / 1024;
  }
  return memory;
}

function processesOn(
  lab: Laboratory,
  host: string,
): { readonly pid: number; readonly part: Part }[] {
  const skepd = lab.daemonsOf(host).pidOf("skepd");
  return processes(new LabCgroups(labName(lab.dir)).daemonPids(host)).map(({ argv, pid }) => {
    // The host's init process has the time of the shims that have ended.
    const isEngine =
      /^(docker|containerd|runc)/.test(basename(argv[0] ?? "")) || argv.at(-1) === host;
    return { pid, part: pid === skepd ? "skepd" : isEngine ? "engine" : "programs" };
  });
}

function readProc(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return ""; // it has ended
  }
}
