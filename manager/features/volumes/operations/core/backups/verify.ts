/** Verifies the backups that a restore would choose, by restoring them where they do no harm. */
import { CLUSTER_BACKUP } from "../../../../../../shared/model/backup.js";
import { REPLICATED_SUFFIX } from "../../../../../../shared/model/volumes/volume-key.js";
import type { Snapshot } from "../../../../../../shared/records/backups.js";
import type { Verification } from "../../../../../../shared/records/volume-operation.js";
import { policyOf } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { describeSnapshot } from "../../../backups/core/snapshots.js";
import { end } from "../backup-log/ending.js";
import { afterVerdict } from "../backup-log/first-verification.js";
import { listedSnapshots, listRepository } from "../backup-log/listing.js";
import { withSnapshots } from "../backup-log/log-limits.js";
import { type Backup, chooseBackups } from "../backup-log/moments.js";
import { firstKey } from "../nodes/choose-node.js";
import { changeOnce, perform, type Run, type Step } from "../step.js";
import { downloadParts, downloadsOf, planParts } from "../steps/parts.js";
import { untilRoomForCopies } from "../steps/room.js";

export function planVerification(run: Run<Verification>): Step {
  const { nodeId, operation, view } = run;
  const reading = listRepository(run, "list");
  if (reading !== undefined) return reading;
  const choose = (): readonly Backup[] =>
    chooseBackups(view, operation, listedSnapshots(run, "list"));
  // The dump of replicated data is loaded into anonymous volumes, which go with their container.
  if (firstKey(operation) !== CLUSTER_BACKUP && !firstKey(operation).endsWith(REPLICATED_SUFFIX)) {
    if (operation.parts === undefined) return planParts(run, choose);
    const planned = { ...run, parts: operation.parts };
    return downloadParts(planned, "verify") ?? conclude(run, downloadsOf(planned));
  }
  const downloads = choose().map((backup) => ({ ...backup, into: "" }));
  const loaded = downloads.filter(({ key }) => key !== CLUSTER_BACKUP);
  return (
    untilRoomForCopies(run, loaded) ??
    perform(run, "verify", { kind: "verify", nodeId, downloads }) ??
    conclude(run, downloads)
  );
}

function conclude(run: Run<Verification>, backups: readonly Backup[]): Step {
  const { results, view } = run;
  const { failedChecks = new Map<string, string>() } = results.get("verify") ?? {};
  const marking = changeOnce(run, "mark", () => ({
    logs: backups.map(({ key, snapshot }) => {
      const marked = withVerdict(
        run,
        { key, snapshot },
        failedChecks.has(key) ? "failed" : "passed",
      );
      const snapshotsOf = listedSnapshots(run, "list");
      const all = snapshotsOf(key).map((snapshot) =>
        snapshot.id === marked.id ? marked : snapshot,
      );
      return [key, withSnapshots(afterVerdict(view, run.operation, key, marked), all)];
    }),
  }));
  if (marking !== undefined) return marking;
  const [failure] = failedChecks;
  if (failure !== undefined)
    return end(
      run,
      "failed",
      (key) => failedChecks.get(key) ?? `volume ${failure.join(": ")}`,
      "check",
    );
  return end(run, "completed", (key) => {
    const { snapshot } = backups.find((backup) => backup.key === key) ?? {};
    if (snapshot === undefined)
      return "its group was verified without it, because it has no backup of that time";
    if (key === CLUSTER_BACKUP) return `${describeSnapshot(snapshot)} opens`;
    const hasCheck = policyOf(view, key)?.policy.check !== undefined;
    return `${describeSnapshot(snapshot)} was restored${hasCheck ? ", and has passed the check" : "; the policy has no check"}`;
  });
}

/** Without a schedule of verifications, the first backup of a policy would be the last verified one for ever. */
function withVerdict(
  { operation, view }: Run<Verification>,
  { key, snapshot: { mayExpire, ...snapshot } }: Backup,
  check: "failed" | "passed",
): Snapshot {
  const isAskedFor = !operation.isAutomatic || policyOf(view, key)?.policy.verify !== undefined;
  const isRetained = snapshot.check === "passed" && !mayExpire;
  const expires = check === "passed" && !isAskedFor && !isRetained;
  return { ...snapshot, check, ...(expires && { mayExpire: true }) };
}
