/**
 * The one model of a lease: a holder renews it, and an observer ends it once the renewals have stopped for its
 * duration. docs/design/operations.md has the reasons.
 */
import { MINUTE_MS, SECOND_MS } from "../core/time.js";

export interface LeaseTerms {
  /** The lease expires when the observer has seen no renewal for this time. */
  readonly durationMs: number;
  /** A client renews several times within the duration, so that single renewals may fail. */
  readonly renewalPeriodMs: number;
}

/** Within the duration, a client can notice that its manager is lost, and reach another one. */
export const DEPLOYMENT_LEASE: LeaseTerms = {
  durationMs: MINUTE_MS,
  renewalPeriodMs: 10 * SECOND_MS,
};

/** The duration outlasts a change of the manager, as for a deployment. */
export const ONE_OFF_LEASE: LeaseTerms = { durationMs: MINUTE_MS, renewalPeriodMs: 10 * SECOND_MS };

/** The duration covers an election. It is short, because a user who repeats the command may have to wait for it. */
export const REBOOT_LEASE: LeaseTerms = {
  durationMs: 20 * SECOND_MS,
  renewalPeriodMs: 3 * SECOND_MS,
};

/** What an observer remembers of a lease. It is never stored, so a new observer gives the lease its full duration. */
export interface SeenRenewal {
  /** A number in the lease's record that changes with each renewal. */
  readonly version: number;
  /** When the observer first saw that number, by its own monotonic clock. */
  readonly seenAtMs: number;
}

/** @param before undefined if this observer sees the lease for the first time */
export function observeLease(
  before: SeenRenewal | undefined,
  version: number,
  nowMs: number,
): SeenRenewal {
  return before?.version === version ? before : { version, seenAtMs: nowMs };
}

/** @returns 0 if the lease has expired */
export function leaseRemainingMs(
  { durationMs }: Pick<LeaseTerms, "durationMs">,
  { seenAtMs }: SeenRenewal,
  nowMs: number,
): number {
  return Math.max(0, seenAtMs + durationMs - nowMs);
}
