import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import { DAY_MS, HOUR_MS, MINUTE_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import type {
  FailedCheck,
  Failure,
  FailureKind,
} from "../../../../../shared/records/certificates.js";
import type { StoredRecord } from "../../../../../shared/records/record.js";
import { sampleRecord } from "../../../../../test/store/samples.js";
import { failureOf } from "./acme-problem.js";
import {
  type FailedAttempt,
  type NameState,
  nextCheck,
  nextFailure,
  nextStep,
  recentOrders,
} from "./attempts.js";
import { renewalMs, warningMs } from "./lifetime.js";
import { planRetry } from "./retry.js";

const STATE: NameState = {
  directory: "d",
  settings: "s",
  check: "on",
  account: sampleRecord("acme-account", "d", { url: "a", suffix: "x", email: "" }),
  certificate: undefined,
  usage: undefined,
  order: undefined,
  name: undefined,
};

function certificate(key = "n"): StoredRecord<"acme-certificate"> {
  return sampleRecord("acme-certificate", key, { directory: "d", notAfterMs: 90 * DAY_MS });
}

function failed(failure: Failure | undefined): NameState {
  return { ...STATE, name: sampleRecord("certificate-status", "n", failure ? { failure } : {}) };
}

function failedOnce(kind: FailureKind): NameState {
  return failed(nextFailure(undefined, { kind, problem: "" }, STATE, 0));
}

/** The most of the ascending times that are within one window. */
function mostWithin(timesMs: readonly number[], windowMs: number): number {
  const counts = timesMs.map(
    (fromMs, at) => timesMs.slice(at).filter((atMs) => atMs < fromMs + windowMs).length,
  );
  return Math.max(0, ...counts);
}

describe("the next step", () => {
  const order = (facts = {}) => sampleRecord("acme-order", "n", { account: "a", ...facts });
  test.each<[string, Partial<NameState>, string]>([
    ["no account", { account: undefined }, "register"],
    ["an account", {}, "order"],
    ["a new account without the check", { check: "off" }, "wait"],
    ["an order without its URL", { order: order() }, "order"],
    ["an order", { order: order({ url: "u" }) }, "complete"],
    ["an order of another account", { order: order({ url: "u", account: "b" }) }, "order"],
    ["a certificate", { certificate: certificate() }, "wait"],
    ["a certificate of another directory", { certificate: certificate(), directory: "e" }, "order"],
    ["a refusal", failedOnce("refused"), "wait"],
    ["a refusal with other settings", { ...failedOnce("refused"), settings: "t" }, "order"],
    [
      "a failed validation with other settings",
      { ...failedOnce("invalid"), settings: "t" },
      "wait",
    ],
    ["a rate limit with other settings", { ...failedOnce("rate-limited"), settings: "t" }, "wait"],
    [
      "a rate limit of another directory",
      { ...failedOnce("rate-limited"), directory: "e" },
      "order",
    ],
  ])("after %s", (_, changes, kind) => {
    expect(nextStep({ ...STATE, ...changes }, SECOND_MS).kind).toBe(kind);
  });
});

describe("the limits of Let's Encrypt", () => {
  test.each<[FailedAttempt, number[]]>([
    [{ kind: "invalid", problem: "" }, [5, 10, 20, 40, 80, 160, 320, 640, 1280, 1440]],
    [{ kind: "invalid", problem: "", dead: ["192.0.2.1"] }, [5, 10, 20, 40, 60, 60]],
    [{ kind: "invalid", problem: "", isUnreached: true }, [5, 10, 20, 40, 60, 60]],
    [{ kind: "unavailable", problem: "" }, [10, 20, 40, 80, 160, 320, 600].map((s) => s / 60)],
    [{ kind: "rate-limited", problem: "", retryAfterMs: 15 * MINUTE_MS }, [15, 15, 20]],
    [{ kind: "rate-limited", problem: "", retryAfterMs: 999 * DAY_MS }, [7 * 1440]],
  ])("%j is repeated after %j minutes", (attempt, minutes) => {
    let failure: Failure | undefined;
    const waited = minutes.map(() => {
      failure = nextFailure(failure, attempt, STATE, failure?.retryAtMs ?? 0);
      return (failure.retryAtMs - failure.atMs) / MINUTE_MS;
    });
    expect(waited).toEqual(minutes);
  });

  test("fewer than five validations of a name fail in an hour, whatever happens between them", async () => {
    const outcome = fc.record({
      kind: fc.constantFrom<FailureKind>("invalid", "invalid", "unavailable", "refused"),
      dead: fc.constantFrom([], ["192.0.2.1"]),
      settings: fc.constantFrom("s", "t"),
      isRetried: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(outcome, { maxLength: 60, size: "max" }), (outcomes) => {
        let [nowMs, failure] = [0, undefined as Failure | undefined];
        const failedMs = [];
        for (const { isRetried, settings, ...attempt } of outcomes) {
          const plan = planRetry(failed(failure), nowMs);
          if (isRetried && plan.kind === "retry") failure = plan.failure;
          const state = { ...failed(failure), settings };
          const step = nextStep(state, nowMs);
          if (step.kind === "wait") nowMs = step.untilMs;
          failure = nextFailure(failure, { ...attempt, problem: "" }, state, nowMs);
          if (attempt.kind === "invalid") failedMs.push(nowMs);
        }
        expect(mostWithin(failedMs, HOUR_MS)).toBeLessThan(5);
      }),
    );
  });

  test("a thousand names are ordered within ten hours, and 250 of them in any three", () => {
    const timesMs: number[] = [];
    let [nowMs, usage] = [0, STATE.usage];
    while (timesMs.length < 1_000) {
      const step = nextStep({ ...STATE, usage }, nowMs);
      if (step.kind === "wait") nowMs = step.untilMs;
      usage = sampleRecord("acme-directory", "d", {
        ordersMs: [...recentOrders(usage, nowMs), nowMs],
      });
      timesMs.push(nowMs);
      nowMs += SECOND_MS;
    }
    expect([mostWithin(timesMs, 3 * HOUR_MS), usage?.facts.ordersMs?.length]).toEqual([250, 250]);
    expect(nowMs).toBeLessThan(10 * HOUR_MS);
  });
});

test("renewals are spread over the three days before a third of 90 is left", () => {
  const daysLeft = Array.from(
    { length: 100 },
    (_, n) => 90 - renewalMs(certificate(`n${n}`)) / DAY_MS,
  );
  expect(new Set(daysLeft.map(Math.floor))).toEqual(new Set([30, 31, 32]));
});

test.each([
  [365, 14],
  [90, 14],
  [45, 7.5],
  [6, 1],
])("a certificate of %d days is expiring in its last %d", (days, left) => {
  expect(warningMs({ notBeforeMs: 0, notAfterMs: days * DAY_MS })).toBe((days - left) * DAY_MS);
});

test.each([
  [0, 1, false],
  [30, 3, false],
  [60, 6, true],
  [86_400, 60, true],
])("a check that has failed for %d s is repeated after %d s", (seconds, delay, isLasting) => {
  const first: FailedCheck = { problem: "p", sinceMs: 0, isLasting: false };
  expect(nextCheck(first, { problem: "p" }, seconds * SECOND_MS)).toEqual({
    check: { ...first, isLasting },
    delayMs: delay * SECOND_MS,
  });
});

test.each([
  ["order", 429, "rateLimited", "", { kind: "rate-limited" }],
  ["complete", 500, "serverInternal", "", { kind: "unavailable" }],
  ["complete", 403, "orderNotReady", "", { kind: "unavailable" }],
  ["register", 400, "invalidContact", "", { kind: "refused" }],
  ["order", 400, "accountDoesNotExist", "", { kind: "unavailable", lost: "account" }],
  [
    "order",
    403,
    "unauthorized",
    "Account has been deactivated",
    { kind: "refused", lost: "account" },
  ],
  ["order", 403, "unauthorized", "not for this name", { kind: "refused" }],
  ["complete", 404, "malformed", "No order", { kind: "invalid", lost: "order" }],
] as const)("the step %s with %d %s %s", (step, status, name, detail, expected) => {
  expect(failureOf(step, status, { type: `urn:ietf:params:acme:error:${name}`, detail })).toEqual(
    expected,
  );
});
