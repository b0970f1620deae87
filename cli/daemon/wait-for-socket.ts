/** Waits for the socket of a daemon that is still starting: `skepd & skep swarm init`. */
import { connect } from "node:net";

import type { Clock } from "../../shared/ports/clock.js";

/** This is several times what `skepd` needs to start on a busy host. */
const TIMEOUT_MS = 5000;
const RETRY_MS = 50;
const NOTICE_AFTER_MS = 1000;

/** The errors that waiting can end. Others, such as a missing permission, are reported at once. */
const REASONS: Readonly<Record<string, string>> = {
  ENOENT: "the socket does not exist yet",
  ECONNREFUSED: "it refuses connections",
};

export interface SocketWait {
  readonly clock: Clock;
  /** If the signal aborts, the wait throws its reason. */
  readonly signal: AbortSignal;
  /** Called once, after a second. */
  readonly onDelay: (reason: string) => void;
}

/** Returns without an error when the time is up: the request that follows reports the cause. */
export async function waitForSocket(path: string, wait: SocketWait): Promise<void> {
  const startedMs = wait.clock.nowMs();
  let isNoticed = false;
  for (;;) {
    const reason = REASONS[(await connectionError(path)) ?? ""];
    const waitedMs = wait.clock.nowMs() - startedMs;
    if (reason === undefined || waitedMs >= TIMEOUT_MS) return;
    if (!isNoticed && waitedMs >= NOTICE_AFTER_MS) {
      wait.onDelay(reason);
      isNoticed = true;
    }
    await wait.clock.sleep(RETRY_MS, wait.signal);
  }
}

/** The code of the error; undefined if the socket accepts connections. */
function connectionError(path: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.on("connect", () => {
      socket.destroy();
      resolve(undefined);
    });
    socket.on("error", ({ code }: NodeJS.ErrnoException) => {
      resolve(code);
    });
  });
}
