/** Tells a shutdown of the host from a stop of this daemon alone: systemd sends SIGTERM for both. */
import { execFile } from "node:child_process";

import { SECOND_MS } from "../../shared/core/time.js";
import type { Logger } from "../../shared/ports/logger.js";

/**
 * A shutdown keeps systemd and the whole host busy. Without an answer, the daemon stops as for a restart:
 * the standbys get no last round, and probes find that the host is gone.
 */
const ANSWER_LIMIT_MS = 10 * SECOND_MS;

/** Resolves to false if systemd did not start this process. */
export function isHostShuttingDown(env: NodeJS.ProcessEnv, logger: Logger): Promise<boolean> {
  if (env["INVOCATION_ID"] === undefined) return Promise.resolve(false);
  const options = { env, timeout: ANSWER_LIMIT_MS };
  return new Promise((resolve) => {
    // The exit code only says whether the state is "running".
    execFile("systemctl", ["is-system-running"], options, (error, state) => {
      if (state === "") logger.warn({ error }, "cannot tell whether the host shuts down");
      resolve(state.trim() === "stopping");
    });
  });
}
