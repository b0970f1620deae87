/**
 * The shell script that runs a task's command. It outlives the daemon and writes its own identity
 * and the command's exit code to the task's folder, for the next daemon.
 *
 * - `process` is created exclusively before the command starts. If a daemon was killed just after
 *   it had started a wrapper, a second wrapper finds the file and exits.
 * - The command runs in the foreground. A background command of a non-interactive shell ignores
 *   SIGINT and SIGQUIT (POSIX, 2.12 "Signals and Error Handling"), which users may choose as stop
 *   signals.
 * - Stop signals go to the whole group. The wrapper traps them with a command, not with '', so that
 *   its child gets the default handlers, while the wrapper survives and records the exit code.
 * - `begun` is created once a signal reaches the command; before that, the wrapper's trap would
 *   swallow it.
 * - When the command ends, the rest of the group is killed, as in a container when its first
 *   process ends.
 */
import { type ChildProcess, spawn } from "node:child_process";

/** Exit status of a wrapper whose task has already been started. */
const ALREADY_STARTED = 125;

/** A task must not inherit the low OOM score of `skepd`. */
export const RESET_OOM_SCORE = "echo 0 2>/dev/null > /proc/self/oom_score_adj";

// File names are relative to the working directory, the task's folder, because the task's user may
// have no access to its parent folders.
const SCRIPT = `
${RESET_OOM_SCORE}
dir=$1
shift
started=unknown
read_started() { shift 21; started=$1; }
if [ -r "/proc/$$/stat" ]; then
  read -r stat < "/proc/$$/stat"
  read_started $stat
  boot=
  read -r boot < /proc/sys/kernel/random/boot_id
  started=$boot:$started
fi
set -C
printf '%s %s\\n' "$$" "$started" 2>/dev/null > process || exit ${ALREADY_STARTED}
set +C
signals='HUP INT QUIT ABRT ALRM TERM USR1 USR2 PIPE XCPU'
trap : $signals
(trap - $signals; : > begun; cd -P "$dir" && exec "$@")
code=$?
printf '%s\\n' "$code" > exit
kill -KILL 0
`;

export interface WrapperOptions {
  /** The task's own folder. */
  readonly folder: string;
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** Working directory of the command; absolute, or relative to `folder`. */
  readonly dir: string;
  readonly owner?: { readonly uid: number; readonly gid: number };
  /** Opened for appending; receives standard output and standard error. */
  readonly outputFd: number;
}

/** The child leads its own session and process group, so it survives the daemon. */
export function spawnWrapper(options: WrapperOptions): ChildProcess {
  const child = spawn("/bin/sh", ["-c", SCRIPT, "sh", options.dir, ...options.argv], {
    cwd: options.folder,
    env: options.env,
    detached: true,
    stdio: ["ignore", options.outputFd, options.outputFd],
    ...options.owner,
  });
  // The daemon may exit while tasks run.
  child.unref();
  return child;
}
