/**
 * A user's request to try a certificate again. It marks the stored failures, so it survives an
 * election, and the outcome of the attempt replaces them.
 */
import type { FailedCheck, Failure } from "../../../../../shared/records/certificates.js";
import type { RecordChange } from "../../../../store/records/core/read-records.js";
import { type NameState, ordersAllowedMs } from "./attempts.js";

export type RetryPlan =
  | { readonly kind: "limited"; readonly untilMs: number }
  /** The facts to store for the name, and for the directory. */
  | {
      readonly kind: "retry";
      readonly check: FailedCheck | undefined;
      readonly failure: Failure | undefined;
      readonly accountFailure: Failure | undefined;
    };

export function planRetry({ directory, name, usage }: NameState, nowMs: number): RetryPlan {
  const failures = [name?.facts.failure, usage?.facts.failure].map((stored) =>
    stored?.directory === directory ? stored : undefined,
  );
  const untilMs = Math.max(ordersAllowedMs(usage, nowMs), ...failures.map(allowedMs));
  if (untilMs > nowMs) return { kind: "limited", untilMs };
  const [failure, accountFailure] = failures.map(
    (stored) =>
      stored && { ...stored, retryAtMs: Math.min(stored.retryAtMs, nowMs), isRetried: true },
  );
  const check = name?.facts.check && { ...name.facts.check, isRetried: true };
  return { kind: "retry", check, failure, accountFailure };
}

/** The time from which the authority's limits allow another attempt. */
export function allowedMs(failure: Failure | undefined): number {
  if (failure?.allowedMs !== undefined) return failure.allowedMs;
  return failure?.kind === "rate-limited" ? failure.retryAtMs : 0;
}

export function isRetryRequest({ after }: RecordChange): boolean {
  if (after?.kind === "acme-directory") return after.facts.failure?.isRetried === true;
  if (after?.kind !== "certificate-status") return false;
  return (after.facts.check ?? after.facts.failure)?.isRetried === true;
}
