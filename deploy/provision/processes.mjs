/** Finds processes in /proc by their command line, and detects reused pids by their start time. */
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

const POLL_MS = 20; // Short compared with the start of an engine (half a second).

/**
 * Start time of the process in clock ticks since boot; undefined for zombies and processes that
 * have exited.
 * @param {number} pid
 * @param {string} [proc] the proc file system in which `pid` is valid
 * @returns {string | undefined}
 */
export function startTicks(pid, proc = "/proc") {
  const stat = readOrUndefined(`${proc}/${String(pid)}/stat`);
  if (stat === undefined) return undefined;
  // The name may contain blanks and parentheses, so count from its last ")": proc(5), fields 3 and
  // 22.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields[0] === "Z" ? undefined : fields[19];
}

/**
 * Whether the process exists. On Linux, a zombie does not count.
 * @param {number} pid
 * @param {string} [proc] the proc file system in which `pid` is valid
 * @returns {boolean}
 */
export function isAlive(pid, proc) {
  if (process.platform === "linux") return startTicks(pid, proc) !== undefined;
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return /** @type {NodeJS.ErrnoException} */ (error).code === "EPERM";
  }
}

/**
 * The processes that have a command line, which zombies do not.
 * @param {readonly number[]} [pids] default: all
 * @returns {{ readonly pid: number, readonly argv: readonly string[] }[]}
 */
export function processes(pids = readdirSync("/proc").map(Number).filter(Number.isInteger)) {
  return pids
    .map((pid) => {
      const line = readOrUndefined(`/proc/${String(pid)}/cmdline`) ?? "";
      return { pid, argv: line === "" ? [] : line.replace(/\0$/, "").split("\0") };
    })
    .filter(({ argv }) => argv.length > 0);
}

/**
 * Pids of processes that run `program` with `argument` somewhere on their command line.
 * @param {string} program name of the executable, without its folder
 * @param {string} argument
 * @returns {number[]}
 */
export function processesOf(program, argument) {
  return processes()
    .filter(({ argv }) => argv[0]?.split("/").at(-1) === program && argv.includes(argument))
    .map(({ pid }) => pid);
}

/**
 * Pids of the children of `pid`'s first thread. They include a shim's containers, because orphans
 * are reparented to the first thread of the subreaper.
 * @param {number} pid
 * @returns {number[]}
 */
export function childrenOf(pid) {
  const path = `/proc/${String(pid)}/task/${String(pid)}/children`;
  return (readOrUndefined(path) ?? "").split(" ").filter(Boolean).map(Number);
}

/**
 * Waits until `condition` holds.
 * @param {() => boolean | Promise<boolean>} condition
 * @param {number} timeoutMs
 * @returns {Promise<boolean>} false when the time ran out first
 */
export async function waitUntil(condition, timeoutMs) {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await condition())) {
    if (performance.now() >= deadlineMs) return false;
    await sleep(POLL_MS);
  }
  return true;
}

/**
 * Sends `signal`, and SIGKILL to the processes that remain after `graceMs`.
 * @param {readonly number[]} pids
 * @param {NodeJS.Signals} signal
 * @param {number} graceMs
 * @returns {Promise<boolean>} false if a process remains even after SIGKILL
 */
export async function endProcesses(pids, signal, graceMs) {
  const gone = () => !pids.some((pid) => isAlive(pid));
  pids.forEach((pid) => {
    sendSignal(pid, signal);
  });
  if (await waitUntil(gone, graceMs)) return true;
  pids.forEach((pid) => {
    sendSignal(pid, "SIGKILL");
  });
  return waitUntil(gone, graceMs);
}

/**
 * Ignores processes that have exited.
 * @param {number} pid of a process; negative: of a process group
 * @param {NodeJS.Signals} signal
 */
export function sendSignal(pid, signal) {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code !== "ESRCH") throw error;
  }
}

/**
 * @param {string} path
 * @returns {string | undefined}
 */
function readOrUndefined(path) {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return undefined; // The process exited in the meantime.
  }
}
