import { setImmediate } from "node:timers/promises";

import { expect, test } from "vitest";

import { NoLeaderError } from "../shared/errors/cluster-error.js";
import { ManualClock } from "../shared/ports/manual-clock.js";
import { NO_OUTPUT } from "./context.js";
import { keepRenewing } from "./keep-renewing.js";

const TERMS = { renewalPeriodMs: 1_000, durationMs: 5_000 };

test.each([
  ["a failed request", new NoLeaderError("no leader"), new AbortController().signal, /^$/],
  ["an interruption", new Error("aborted"), AbortSignal.abort(), /^$/],
  ["a bug", new TypeError("no function"), new AbortController().signal, /TypeError.*\n +at /],
])("after %s, the renewals go on until they are disposed", async (_, error, interrupted, shown) => {
  const clock = new ManualClock();
  let printed = "";
  let renewals = 0;
  const stderr = { ...NO_OUTPUT, write: (text: unknown) => void (printed += String(text)) };
  const renewing = keepRenewing({ clock, interrupted, stderr }, TERMS, () => {
    renewals++;
    return Promise.reject(error);
  });

  await clock.advance(2_000);
  renewing[Symbol.dispose]();
  await clock.advance(2_000);
  await setImmediate();

  expect(renewals).toBe(2);
  expect(printed).toMatch(shown);
});
