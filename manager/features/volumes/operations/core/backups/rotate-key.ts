/** Replaces the key of the nodes. The cluster has a key that works at every step, so a failure has nothing to undo. */
import { isBackupOperation } from "../../../../../../shared/model/backup.js";
import { operationNoun } from "../../../../../../shared/model/operation-noun.js";
import type { SetUp, VolumeOperation } from "../../../../../../shared/records/volume-operation.js";
import {
  allOperations,
  repositoryFacts,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  isCommitted,
  isDistributed,
} from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { end } from "../backup-log/ending.js";
import { perform, type Run, type Step } from "../step.js";

export function planKeyRotation(run: Run<SetUp>): Step {
  const { nodeId, operation, results, view } = run;
  const removal = { kind: "remove-former-keys", nodeId } as const;
  const step =
    perform(run, "set-up", { kind: "set-up", nodeId }) ??
    untilFormerKeyIsUnused(run) ??
    perform(run, "removal", removal, "removing the former key");
  if (step !== undefined) return step;
  const { otherKeys = 0 } = results.get("removal") ?? {};
  const others =
    otherKeys === 0
      ? ""
      : `; the repository has ${otherKeys} more key${otherKeys === 1 ? "" : "s"} than that one and your password's: check them with \`restic key list\``;
  const message = `the nodes have a new key, and their former keys are removed${others}`;
  const repository = { ...repositoryFacts(view), keyRotationId: operation.id };
  return { ...end(run, "completed", message), repository };
}

/** The helpers of an operation that began before the new key was stored may still run restic with the former one. */
function untilFormerKeyIsUnused(run: Run): Step | undefined {
  const { atMs, nowMs, operation, present, results, view } = run;
  if (results.has("removal") || present?.name === "removal") return undefined;
  const storedAtMs = atMs - (nowMs - (results.get("set-up")?.endedMs ?? nowMs));
  const user = allOperations(view).find(
    (other) => other.id !== operation.id && runsRestic(other) && other.startedAtMs <= storedAtMs,
  );
  if (user === undefined) return undefined;
  const text = `waiting for the ${operationNoun(user.operation)} of ${user.volumes.join(", ")}`;
  return { kind: "wait", name: "former key", text };
}

function runsRestic(operation: VolumeOperation): boolean {
  if (isCommitted(operation)) return false;
  return isBackupOperation(operation.operation) || isDistributed(operation);
}
