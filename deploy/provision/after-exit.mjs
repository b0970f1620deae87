/** Cleans up after this process, in whatever way it ends. */
import { spawn } from "node:child_process";
import { once } from "node:events";

/** `read` succeeds after `dismiss`, and fails once the kernel has closed the owner's end. */
const WAIT_FOR_EXIT = 'read -r _ || exec "$@"';

/** @typedef {{ dismiss(): Promise<void> }} AfterExit `dismiss`: there is nothing left to clean up. */

/**
 * Runs `command` once this process has ended, even by SIGKILL, unless it is dismissed before.
 * @param {readonly [string, ...string[]]} command
 * @param {NodeJS.ProcessEnv} [env] in addition to this process's
 * @returns {AfterExit}
 */
export function runAfterExit(command, env = {}) {
  // The watcher has a session of its own, so that a signal to this process's group does not end it.
  const watcher = spawn("sh", ["-c", WAIT_FOR_EXIT, "sh", ...command], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
    cwd: "/",
    env: { ...process.env, ...env },
  });
  watcher.unref();
  /** @type {import("node:net").Socket} */ (/** @type {unknown} */ (watcher.stdin)).unref();
  watcher.stdin.on("error", () => undefined); // The watcher was killed.
  const dismiss = async () => {
    if (watcher.exitCode !== null || watcher.signalCode !== null) return;
    const ended = once(watcher, "exit");
    watcher.ref();
    watcher.stdin.end("done\n");
    await ended;
  };
  return { dismiss };
}
