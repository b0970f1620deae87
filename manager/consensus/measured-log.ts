/** Measures how long a change takes from its proposal until it is committed and applied. */
import type { Histogram } from "prom-client";

import { SECOND_MS } from "../../shared/core/time.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { ReplicatedLog } from "../raft/replicated-log.js";

export function measureCommits(
  log: ReplicatedLog,
  commits: Histogram,
  clock: Clock,
): ReplicatedLog {
  return {
    get leadership() {
      return log.leadership;
    },
    propose: (data) => {
      const startMs = clock.nowMs();
      const receipt = log.propose(data);
      // A dropped proposal was never committed. Its caller handles the error.
      receipt.then(
        () => commits.observe((clock.nowMs() - startMs) / SECOND_MS),
        () => undefined,
      );
      return receipt;
    },
    readIndex: (signal) => log.readIndex(signal),
    compact: () => log.compact(),
    close: () => log.close(),
  };
}
