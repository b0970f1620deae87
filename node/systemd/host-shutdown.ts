/** Tells a shutdown of the host from a stop of this daemon alone: systemd sends SIGTERM for both. */
import { execFile } from "node:child_process";

/**
 * If systemd does not answer in time, the daemon stops as for a restart, and probes find that the
 * host is gone.
 */
const ANSWER_LIMIT_MS = 1_000;

/** Resolves to false if systemd did not start this process. */
export function isHostShuttingDown(env: NodeJS.ProcessEnv): Promise<boolean> {
  if (env["INVOCATION_ID"] === undefined) return Promise.resolve(false);
  return new Promise((resolve) => {
    // The exit code only says whether the state is "running".
    execFile("systemctl", ["is-system-running"], { env, timeout: ANSWER_LIMIT_MS }, (_, state) => {
      resolve(state.trim() === "stopping");
    });
  });
}
