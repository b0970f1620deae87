/**
 * The init process of each host, which keeps its namespaces alive and reaps orphaned processes.
 * When it is killed, the kernel kills every process of the host and removes its mounts and
 * interfaces, so nothing can be left behind.
 *
 * Init processes are found by their command line, which contains the laboratory's folder and the
 * host's name. Storing pids would risk confusion after a pid is reused.
 */
import { spawn } from "node:child_process";

import { isAlive, processes, sendSignal } from "../provision/processes.mjs";
import type { LabCgroups, LabPart } from "./cgroups.js";
import { LabError } from "./lab-error.js";
import { pollUntil, type WaitOptions } from "./poll-until.js";
import { isInit, type ProcessInfo } from "./processes.js";
import { SYSTEM_PATH } from "./run-program.js";

const MARK = "skep-lab";

/**
 * `wait` reaps all exited children, including adopted ones; it needs a running child to block on.
 */
const REAP = "while :; do sleep 1000000000 & wait; done";

const NAMESPACES = ["--net", "--uts", "--ipc", "--mount", "--pid"];

/** Whether any host of the laboratory in `dir` exists. */
export function hasInitProcesses(dir: string): boolean {
  return marked(dir).some(isHolder);
}

/** @returns the pid of the host's init process, or undefined if the host is off */
export function findInitProcess(
  dir: string,
  host: string,
  cgroups: LabCgroups,
): number | undefined {
  return cgroups.daemonPids(host).find((pid) => marked(dir, [pid]).some(isHolder));
}

/**
 * @returns the pid.
 * @throws LabError with the message of `unshare`, if the namespaces could not be created.
 */
export async function startInitProcess(
  dir: string,
  host: string,
  cgroups: LabCgroups,
  wait: WaitOptions,
): Promise<number> {
  const unshare = ["unshare", ...NAMESPACES, "--fork", "--kill-child", "--mount-proc"];
  const holder = ["sh", "-c", REAP, MARK, dir, host];
  const [shell, ...joining] = cgroups.joinCommand(host);
  const child = spawn(shell, [...joining, ...unshare, ...holder], {
    detached: true,
    stdio: ["ignore", "ignore", "pipe"],
    env: { PATH: SYSTEM_PATH },
    cwd: "/",
  });
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  let ended = false;
  for (const event of ["error", "exit"]) child.on(event, () => (ended = true));
  const pid = await pollUntil(`the namespaces of ${host}`, wait, () =>
    ended ? "ended" : findInitProcess(dir, host, cgroups),
  );
  child.stderr.destroy();
  child.unref();
  if (pid === "ended")
    throw new LabError(`cannot create the namespaces of ${host}: ${stderr.trim()}`);
  return pid;
}

/** Kills all processes of a host, or of all hosts. Resolves once none is left. */
export async function killHosts(
  dir: string,
  part: LabPart,
  cgroups: LabCgroups,
  wait: WaitOptions,
): Promise<void> {
  const [host] = part;
  const found = marked(dir).filter(({ argv }) => host === undefined || argv.at(-1) === host);
  const pids = found.map(({ pid }) => pid);
  await pollUntil(`${host ?? "all hosts"} of ${dir} to exit`, wait, () => {
    // The cgroups also contain processes that are about to enter a host.
    const left = [...pids, ...cgroups.pids(part)].filter((pid) => isAlive(pid));
    for (const pid of left) sendSignal(pid, "SIGKILL");
    cgroups.thawAll(part); // only now, so that a frozen process takes no further step
    return left.length === 0 ? "ended" : undefined;
  });
}

/** Until it runs the shell, the child of `unshare` has not mounted everything. */
function isHolder({ argv, pid }: ProcessInfo): boolean {
  return argv[0] === "sh" && isInit(pid);
}

/** Init processes, and the `unshare` processes that wait for them on this machine. */
function marked(dir: string, pids?: readonly number[]): ProcessInfo[] {
  return processes(pids).filter(
    ({ argv }) =>
      argv.at(-3) === MARK && argv.at(-2) === dir && ["sh", "unshare"].includes(argv[0] ?? ""),
  );
}
