/**
 * What differs between the gate and the later tiers, which both set `SKEP_TEST_TIER=release`. The gate
 * must pass on a busy machine, so it tries fewer inputs and asserts no latency. The nightly tier runs
 * the unit tests that import this module with their further inputs.
 */
import { expect, test } from "vitest";

const IS_RELEASE = process.env["SKEP_TEST_TIER"] === "release";

/** A count, a duration or a list of cases. */
export function byTier<T>(values: { readonly gate: T; readonly release: T }): T {
  return IS_RELEASE ? values.release : values.gate;
}

/** Asserts a documented limit of latency, except in the gate. */
export function expectLatency(tookMs: number, limitMs: number, what?: string): void {
  if (IS_RELEASE) expect(tookMs, what).toBeLessThanOrEqual(limitMs);
}

/** A test that the gate leaves out, because it depends on real time or takes long. */
export function releaseTest(name: string, body: () => Promise<void>): void {
  if (IS_RELEASE) test(name, body);
}
