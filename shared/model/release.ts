/** What clients and managers agree on about releases and deployments. */
import { HOUR_MS, MINUTE_MS } from "../core/time.js";
import type { Release } from "../docker-api/release.js";
import { shortName } from "./stack.js";

/**
 * This header has the id of a deployment. The leader refuses the request's writes once that
 * deployment has ended.
 */
export const DEPLOYMENT_HEADER = "x-skep-deployment";

/** Kubernetes waits as long for the progress of a deployment. */
export const PROGRESS_TIMEOUT_MS = 10 * MINUTE_MS;

/** Each release keeps its images and files from being collected. */
export const RELEASES_KEPT = 20;

/**
 * For this time after a deployment that has changed nothing, a rollback needs a number. A script rolls back
 * at once, and a person who does so later has read why the deployment failed.
 */
export const ROLLBACK_GUARD_MS = MINUTE_MS;

/** A rollback without a number returns only to a release that has worked. */
export function hasWorked({ Outcome, WasRunning }: Release): boolean {
  return Outcome === "succeeded" || WasRunning === true;
}

export function hasFailed({ Outcome }: Release): boolean {
  return Outcome === "failed" || Outcome === "interrupted";
}

/** Whether the release is a rollback that takes a change back. Such a rollback is neither watched nor undone. */
export function goesBack({ RetryOf, RollbackOf }: Release): boolean {
  return RollbackOf !== undefined && RetryOf === undefined;
}

/** A failed release that its user has left in place for this time is what the site now runs. */
const ACCEPTED_AFTER_MS = HOUR_MS;

export function hasEndedLongAgo({ EndedAt, StartedAt }: Release, atMs: number): boolean {
  return atMs - Date.parse(EndedAt ?? StartedAt) >= ACCEPTED_AFTER_MS;
}

/** It follows an undo. The cluster cannot see a cause outside itself, so it must not take a failed release for a bad one. */
export const OUTSIDE_CAUSE_ADVICE =
  "If the cause was outside the release, such as a database that was down, deploy the same files again.";

/** Says what a rollback leaves in the data. @returns undefined if no migration was deployed after its target */
export function migrationNote({
  Migrations: migrations = [],
  Stack: stack,
}: {
  readonly Stack: string;
  readonly Migrations?: readonly string[] | undefined;
}): string | undefined {
  if (migrations.length === 0) return undefined;
  const names = migrations.map((name) => shortName(stack, name)).join(", ");
  return migrations.length === 1
    ? `The migration is not undone: what ${names} has changed in the data stays.`
    : `The migrations are not undone: what ${names} have changed in the data stays.`;
}

/** Says what a rollback has done with the data, if there is anything to say. */
export function dataNote(
  release: Pick<Release, "Data" | "Migrations" | "Stack">,
): string | undefined {
  const notes = [release.Data, migrationNote(release)].filter((note) => note !== undefined);
  return notes.length === 0 ? undefined : notes.join(" ");
}
