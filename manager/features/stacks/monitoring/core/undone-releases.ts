/** Finds the stacks that do not run what was last deployed, because Skep has undone it. */
import type { Release } from "../../../../../shared/docker-api/release.js";
import { dataNote, hasFailed, OUTSIDE_CAUSE_ADVICE } from "../../../../../shared/model/release.js";
import { runningRetry } from "../../../../leader/operations/core/read-watches.js";
import type { Finding, RuleInput } from "../../../../monitoring/problems/core/finding.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord, listRecords } from "../../../../store/records/core/read-records.js";
import { allReleases, releaseKey } from "../../../../store/records/core/read-releases.js";

export function findUndoneReleases({ view }: RuleInput): Finding<"release.undone">[] {
  const runningUndos = listRecords(view, "deployment")
    .map(({ facts }) => facts.release)
    .filter(isUndo);
  const newest = new Map<string, Release>();
  for (const release of [...allReleases(view), ...runningUndos])
    if (release.Outcome !== "found" && release.Number > (newest.get(release.Stack)?.Number ?? 0))
      newest.set(release.Stack, release);
  return [...newest.values()]
    .filter(isUndo)
    .filter((undo) => findRecord(view, "release", releaseKey(undo))?.facts.isAcknowledged !== true)
    .map((undo) => describeUndo(view, undo));
}

function isUndo({ UndoOf }: Release): boolean {
  return UndoOf !== undefined;
}

function describeUndo(view: StoreView, undo: Release): Finding<"release.undone"> {
  const { RollbackOf: target = 0, Stack: stack, UndoOf: failedNumber = 0 } = undo;
  const failedKey = releaseKey({ Stack: stack, Number: failedNumber });
  const failed = findRecord(view, "release", failedKey)?.facts.release;
  const stay = `stay with the former one: \`skep rollback -p ${stack} ${target}\``;
  const remedy =
    runningRetry(view, stack)?.failsToo === true
      ? `Check what the stack needs outside the cluster. If the former version recovers within an hour, Skep deploys release ${failedNumber} again. To prevent that, deploy another version, or ${stay}.`
      : `${OUTSIDE_CAUSE_ADVICE} Otherwise deploy a corrected version, or ${stay}.`;
  const note = dataNote(undo);
  return {
    kind: "release.undone",
    subject: { Type: "stack", Name: stack },
    stacks: [stack],
    severity: "warning",
    cause: `Release ${failedNumber} of ${stack} failed, and ${describeResult(undo)}: ${failed?.Message ?? "the cause is unknown"}`,
    remedy: note === undefined ? remedy : `${note} ${remedy}`,
    opensAfterMs: 0,
    closesAfterMs: 0,
  };
}

function describeResult(undo: Release): string {
  const target = `release ${undo.RollbackOf ?? 0}`;
  if (undo.Outcome === "running") return `Skep is going back to ${target}`;
  return hasFailed(undo) ? `so did the return to ${target}` : `Skep went back to ${target}`;
}
