/** Backs up replicated or shared data once, whichever task or node reads it. */
import { MINUTE_MS } from "../../../../../../shared/core/time.js";
import { isDown } from "../../../../../../shared/model/node.js";
import type { DistributedBackup } from "../../../../../../shared/records/volume-operation.js";
import { fail, waitUpTo } from "../../../../../leader/operations/core/step.js";
import { mountOf } from "../../../../../scheduling/volumes/core/model/distributed.js";
import type { LiveData, Upload } from "../../../backups/core/transfers.js";
import { end } from "../backup-log/ending.js";
import { listRepository } from "../backup-log/listing.js";
import { claimPruning, prune, pruningProblem } from "../backup-log/retention.js";
import { newMomentMs, rejectIncomplete } from "../backups/back-up.js";
import { change, changeOnce, perform, type Step } from "../step.js";
import { type Attempt, orElsewhere, stepName } from "./attempt.js";
import { awaitsHolders, lastBackup, presentContent, uncertainContentReason } from "./content.js";

const REPORT_LIMIT_MS = 2 * MINUTE_MS;

export function planDistributedBackup(attempt: Attempt<DistributedBackup>): Step {
  const { data, operation } = attempt;
  const { content, key } = data.volume;
  if (operation.pruning !== undefined) return finish(attempt, operation.pruning);
  const wasEmpty = (lastBackup(data)?.bytes ?? 0) === 0;
  const isDump = operation.access.taskId !== undefined;
  const mayBeEmpty = !isDump && (operation.by === "user" || wasEmpty);
  const { isByOperator = false } = operation;
  return (
    acceptContent(attempt) ??
    orElsewhere(
      attempt,
      () =>
        store(attempt, { lineage: content?.lineage ?? "", mayBeEmpty, isByOperator }) ??
        listRepository(attempt, stepName(attempt, "stored")),
    ) ??
    claimPruning(attempt, [key])
  );
}

/** Undefined once the present content is in the repository. @throws FailedPreconditionError */
export function store(
  attempt: Attempt,
  options: Pick<Upload, "isByOperator" | "lineage" | "mayBeEmpty">,
): Step | undefined {
  const { data, nodeId, operation, results } = attempt;
  const { momentMs: atMs } = operation;
  if (atMs === undefined)
    return change({ operation: { ...operation, momentMs: newMomentMs(attempt) } });
  const { key } = data.volume;
  const name = stepName(attempt, "upload");
  const upload = { ...options, key, atMs, source: liveSource(attempt) };
  const step =
    perform(attempt, name, { kind: "upload", nodeId, upload }) ??
    rejectIncomplete(attempt, key, name);
  const { incomplete } = results.get(name)?.uploaded ?? {};
  return step ?? (incomplete === undefined ? undefined : fail(incomplete));
}

export function storedId(attempt: Attempt): string | undefined {
  return attempt.results.get(stepName(attempt, "upload"))?.uploaded?.id;
}

export function liveSource({ data, operation, view }: Attempt): LiveData {
  const { taskId } = operation.access;
  if (taskId !== undefined) return { content: "dump", taskId };
  const share = mountOf(view, data.service, data.source) ?? fail("its policy was removed");
  return { content: "files", name: data.source, share };
}

/** Only a user's backup accepts content that may have started empty. It begins a lineage, so the earlier backups stay. */
function acceptContent(attempt: Attempt): Step | undefined {
  const { data, operation, results, view } = attempt;
  const name = stepName(attempt, "accept");
  if (results.has(name)) return undefined;
  // A restored state may be older than the first backup.
  const listing = data.volume.content
    ? undefined
    : orElsewhere(attempt, () => listRepository(attempt, stepName(attempt, "list")));
  return (
    listing ??
    untilHoldersKnown(attempt) ??
    changeOnce(attempt, name, () => {
      const reason = uncertainContentReason(view, data);
      if (reason !== undefined && operation.by !== "user") fail(reason);
      const { isUnfinished, ...content } = presentContent(view, data, operation.id);
      const lineage = isUnfinished === true ? operation.id : content.lineage;
      return { volumes: [{ ...data.volume, content: { ...content, lineage } }] };
    })
  );
}

function untilHoldersKnown(attempt: Attempt): Step | undefined {
  const { data, operation, view } = attempt;
  if (operation.by === "user" || !awaitsHolders(view, data)) return undefined;
  const lack = "no ready member is known to have the data of the last backup";
  return waitUpTo(attempt, "holders", REPORT_LIMIT_MS, `waiting: ${lack}`) ?? fail(lack);
}

function finish(attempt: Attempt, pruning: readonly string[]): Step {
  const node = attempt.view.node(attempt.nodeId);
  const problem = node && !isDown(node) ? pruningProblem(attempt) : "the node is lost";
  const { failures } = attempt.operation.access;
  const notes = [
    `backup ${storedId(attempt) ?? ""} is stored`,
    ...failures.map(({ message }) => `an earlier attempt has failed: ${message}`),
    ...(problem === undefined ? [] : [`old backups stay until the next one: ${problem}`]),
  ];
  return (
    (problem === undefined ? prune(attempt, pruning) : undefined) ??
    end(attempt, "completed", notes.join("; "))
  );
}
