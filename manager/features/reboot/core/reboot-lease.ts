/** Lets one client at a time change the record of a reboot. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { RebootStatus, RebootUpdate } from "../../../../shared/docker-api/maintenance.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { RebootFacts } from "../../../../shared/records/reboot.js";
import type { StoredRecord } from "../../../../shared/records/record.js";

const NOT_BEGUN: RebootFacts = { holder: "", renewals: 0, progress: { Done: [], Commands: {} } };

export function showReboot(record: StoredRecord<"reboot"> | undefined, atMs: number): RebootStatus {
  const { facts = NOT_BEGUN, updatedAtMs = atMs, version = 0 } = record ?? {};
  return {
    Version: version,
    IsHeld: facts.holder !== "",
    IdleSeconds: (atMs - updatedAtMs) / SECOND_MS,
    Progress: facts.progress,
  };
}

/**
 * @returns the new facts; undefined if the reboot has finished
 * @throws FailedPreconditionError another client has the lease
 */
export function planRebootUpdate(
  record: StoredRecord<"reboot"> | undefined,
  { Action, Holder, Progress, Version }: RebootUpdate,
): RebootFacts | undefined {
  const { facts = NOT_BEGUN, version = 0 } = record ?? {};
  if (Action === "finish" && record === undefined) return undefined;
  if (Action === "release" && facts.holder !== Holder) return record?.facts;
  if (facts.holder !== Holder && !(Action === "acquire" && Version === version))
    throw new FailedPreconditionError("another `skep cluster reboot` has taken over");
  if (Action === "finish") return undefined;
  return {
    holder: Action === "release" ? "" : Holder,
    renewals: facts.renewals + 1,
    progress: Progress ?? facts.progress,
  };
}
