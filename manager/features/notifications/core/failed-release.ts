/**
 * A failed release is one notification, however many of its services fail, and whether or not it is
 * undone.
 */
import type { Release } from "../../../../shared/docker-api/release.js";
import { canaryRevision } from "../../../../shared/model/canary.js";
import { goesBack, migrationNote } from "../../../../shared/model/release.js";
import { wasRequestedByUser } from "../../../../shared/model/rollback.js";
import { isUpdatePaused, type Service, serviceName } from "../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { runningWatch } from "../../../leader/operations/core/read-watches.js";
import { isRollback } from "../../../orchestration/orchestrator/core/updater/update-settings.js";
import { servicesOf } from "../../../store/core/stack-services.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { releasesOf } from "../../../store/records/core/read-releases.js";

/**
 * Identifies a release. That needs its start time, because a stack that is removed and deployed
 * again repeats its numbers.
 */
export function releaseOccurrence(release: Release): unknown {
  return [release.Stack, release.Number, release.StartedAt];
}

/** The release that reports a failure of this service, or has reported it. */
export function reportingRelease(view: StoreView, service: Service): Release | undefined {
  const stack = service.frame.Labels?.[STACK_LABEL];
  if (stack === undefined) return undefined;
  const running = findRecord(view, "deployment", stack)?.facts.release;
  if (running !== undefined) return running;
  const newest = releasesOf(view, stack).at(-1);
  const released = newest?.Services.find(({ Name }) => Name === serviceName(service.frame));
  if (newest?.Outcome === "failed" && released?.Revision === service.revision) return newest;
  const hasEndedHold = released?.HasCanaries === true && canaryRevision(service) === undefined;
  return hasEndedHold && runningWatch(view, stack) !== undefined ? newest : undefined;
}

/** @returns undefined if the release was only interrupted, and none of its updates has failed */
export function describeFailedRelease(view: StoreView, release: Release): string | undefined {
  const cause =
    release.Outcome === "failed"
      ? (release.Message ?? "the cause is unknown")
      : failedUpdate(view, release);
  if (cause === undefined) return undefined;
  if (goesBack(release))
    return `The rollback of ${release.Stack} to release ${String(release.RollbackOf)} failed: ${cause}`;
  // The command that stores the failure also begins the undo.
  const next = findRecord(view, "deployment", release.Stack)?.facts.release;
  const target = next?.RollbackOf;
  const undo = target === undefined ? "is not undone" : `the stack returns to release ${target}`;
  const failure = `Release ${release.Number} of ${release.Stack} failed, and ${undo}: ${cause}`;
  const note = next && migrationNote(next);
  return note === undefined ? failure : `${failure}\n${note}`;
}

/**
 * Receivers may select by the name of the service whose update has failed. Other failures have the
 * stack's name.
 */
export function failedName(view: StoreView, release: Release): string {
  return serviceWithFailedUpdate(view, release)?.frame.Name ?? release.Stack;
}

function failedUpdate(view: StoreView, release: Release): string | undefined {
  const service = serviceWithFailedUpdate(view, release);
  return service?.update && `${serviceName(service.frame)}: ${service.update.message}`;
}

function serviceWithFailedUpdate(view: StoreView, release: Release): Service | undefined {
  return servicesOf(view, release.Stack).find(({ update }) => {
    if (update === undefined || update.startedAtMs < Date.parse(release.StartedAt)) return false;
    return isUpdatePaused(update) || (isRollback(update) && !wasRequestedByUser(update));
  });
}
