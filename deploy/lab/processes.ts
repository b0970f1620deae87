/** Processes of hosts. */
import { readFileSync, readlinkSync } from "node:fs";

import { processes } from "../provision/processes.mjs";
import type { HostContext } from "./host-command.js";

export interface ProcessInfo {
  /** Pid on this machine, not in the host's pid namespace. */
  readonly pid: number;
  readonly argv: readonly string[];
}

/** The processes of a host, without its containers. */
export function processesOfHost({ cgroups, host, pid: init }: HostContext): ProcessInfo[] {
  const namespace = pidNamespaceOf(init);
  if (namespace === undefined) return [];
  // The group also has the commands that enter the host from this machine.
  return processes(cgroups.daemonPids(host).filter((pid) => pidNamespaceOf(pid) === namespace));
}

/** Whether it is the init process of a pid namespace. */
export function isInit(pid: number): boolean {
  try {
    // One number per nested namespace, outermost first: proc(5).
    return /^NSpid:(\s+\d+)+\s+1$/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
  } catch {
    return false; // exited in the meantime
  }
}

function pidNamespaceOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/pid`);
  } catch {
    return undefined; // exited in the meantime
  }
}
