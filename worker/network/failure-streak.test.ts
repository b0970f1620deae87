import { expect, test } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { FailureStreak } from "./failure-streak.js";
import { KernelRefusedError } from "./kernel/kernel.js";

const FAULT = "cannot apply its network configuration: refusal 2";

/** A number is a pass that fails after so many seconds. */
test.each<[string, (number | "ok")[], (string | undefined)[]]>([
  ["quick failures are no fault", [0, 1, 1, 1], []],
  ["two slow failures are no fault", [20, 20], []],
  ["a success begins the count again", [5, 5, "ok", 5, 5], []],
  ["a lasting failure is reported once", [0, 5, 5, 5, 5], [FAULT]],
  ["a success ends the fault", [0, 5, 5, "ok", "ok"], [FAULT, undefined]],
])("%s", async (_what, passes, expected) => {
  const clock = new ManualClock();
  const reports: (string | undefined)[] = [];
  const failures: FailureStreak = new FailureStreak({
    clock,
    logger: testLogger,
    onFaultChanged: () => void reports.push(failures.fault?.Cause),
  });
  for (const [at, pass] of passes.entries()) {
    if (pass === "ok") {
      await failures.judge(Promise.resolve());
      continue;
    }
    await clock.advance(pass * 1_000);
    const refusal = new KernelRefusedError(`refusal ${at}\nits details`);
    await expect(failures.judge(Promise.reject(refusal))).rejects.toBe(refusal);
  }
  expect(reports).toEqual(expected);
});
