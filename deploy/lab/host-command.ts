/** Builds commands that run on a host, as in a login shell. */
import type { LabCgroups } from "./cgroups.js";

/** `nsenter` changes to the root folder; this restores the working directory. */
const CHDIR_AND_EXEC = 'cd "$1" 2>/dev/null || cd /; shift; exec "$@"';

export interface HostContext {
  readonly host: string;
  /** Pid of the host's init process. */
  readonly pid: number;
  readonly cgroups: LabCgroups;
}

export type Argv = readonly [string, ...string[]];

/** Wraps `command` to run on the host, in the folder `cwd`. */
export function commandInHost({ host, pid, cgroups }: HostContext, command: Argv, cwd = "/"): Argv {
  const namespaces = ["--mount", "--uts", "--ipc", "--net", "--pid"];
  return [
    ...cgroups.joinCommand(host),
    "nsenter",
    "--target",
    String(pid),
    ...namespaces,
    "--",
    "sh",
    "-c",
    CHDIR_AND_EXEC,
    "sh",
    cwd,
    ...command,
  ];
}

/** Wraps `command` to run on this machine, but in the network namespace of the process `pid`. */
export function commandInNetworkOf(pid: number, command: Argv): Argv {
  return ["nsenter", "--target", String(pid), "--net", "--", ...command];
}
