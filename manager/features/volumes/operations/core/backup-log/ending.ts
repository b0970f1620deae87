/** The end of an operation: its record goes, and its result enters the history of each of its volumes. */
import type { VolumeCopy } from "../../../../../../shared/records/volume.js";
import type {
  EndedOperation,
  Overwrite,
  VolumeOperation,
} from "../../../../../../shared/records/volume-operation.js";
import { revertCommand } from "../../../../../scheduling/volumes/core/lookup/advice.js";
import {
  backupLogOf,
  nodeOfCopy,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  type Committed,
  isAutomatic,
  isCommitted,
  overwriteOf,
} from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { RepositoryError } from "../../../backups/core/repository-error.js";
import { findCopy, volumeOf } from "../copies.js";
import { change, type ChangeStep, type Run, type VolumePlanningInput } from "../step.js";
import { nextLastingFromMs } from "./failures.js";
import { afterAutomaticFailure } from "./first-verification.js";
import { withoutNeedless } from "./log-limits.js";

type Ending = Pick<Run, "atMs" | "operation" | "view">;

export function end(
  run: Ending,
  result: EndedOperation["result"],
  message: string | ((key: string) => string),
  reason?: EndedOperation["reason"],
): ChangeStep {
  const { by, id, operation, startedAtMs, volumes } = run.operation;
  const logs = volumes.map((key) => {
    const own = typeof message === "string" ? message : message(key);
    // Whatever ends it late, such as a cancellation, the user must learn that the volume is replaced.
    const text = result === "failed" ? describeFailure(run, own) : own;
    const ended = { id, operation, by, startedAtMs, endedAtMs: run.atMs, result, message: text };
    const log = backupLogOf(run.view, key);
    const lastingFromMs = nextLastingFromMs(log, operation);
    const failure = result === "failed" && {
      ...(reason !== undefined && { reason }),
      ...(hasChangedNothing(run.operation) && { changedNothing: true }),
      ...(lastingFromMs !== undefined && { lastingFromMs }),
    };
    const history = [{ ...ended, ...failure }, ...log.history];
    const isFirstVerification = isAutomatic(run.operation) && operation === "verify";
    const rest =
      isFirstVerification && result === "failed" ? afterAutomaticFailure(log, reason) : log;
    return [key, withoutNeedless({ ...rest, history })] as const;
  });
  return change({ ended: run.operation, logs });
}

export function reasonOfFailure({ results }: VolumePlanningInput): EndedOperation["reason"] {
  const causes = [...results.values()].map(({ error }) => error?.cause);
  return causes.some((cause) => cause instanceof RepositoryError) ? "repository" : undefined;
}

function hasChangedNothing(operation: VolumeOperation): boolean {
  const replaces = operation.operation === "restore" || operation.operation === "revert";
  return replaces && !isCommitted(operation) && overwriteOf(operation) === undefined;
}

function describeFailure({ operation, view }: Ending, problem: string): string {
  if (hasChangedNothing(operation)) return `${problem}; no data was changed`;
  if (operation.operation === "set-up" && operation.rotatesKey === true)
    return `${problem}; the former key may still open the repository: run \`skep backup rotate-key\` again`;
  if (isCommitted(operation)) return describeUnfinished({ operation, view }, problem);
  const overwrite = overwriteOf(operation);
  if (overwrite === undefined) return problem;
  const state =
    overwrite.done === undefined
      ? `${problem}; the data may be partly restored`
      : `${overwrite.done}, but ${problem}`;
  return state + describeKept(overwrite, operation.volumes);
}

/** The end of the result of an operation that has overwritten replicated or shared data. */
export function describeKept({ keptId }: Overwrite, volumes: readonly string[]): string {
  if (keptId === undefined) return "";
  return `; the former content is in backup ${keptId} (to return to it: \`skep volume revert --copy ${keptId} ${volumes.join()}\`)`;
}

/** The result of an operation that has replaced the current copies, and then met a problem. */
export function describeUnfinished(
  { operation, view }: Pick<Run<Committed>, "operation" | "view">,
  problem: string,
): string {
  const { committed, parts } = operation;
  const result = `${committed.message}, but ${problem}`;
  const kept: { key: string; former: VolumeCopy }[] = [];
  for (const { formerId, key } of parts) {
    const former = findCopy(view, key, formerId);
    if (former?.role === "kept" && nodeOfCopy(view, former) !== undefined)
      kept.push({ key, former });
  }
  const [first] = kept;
  if (first === undefined) return result;
  const names = kept.map(({ former }) => former.renameTo ?? former.name).join(" and ");
  const command = revertCommand(view, volumeOf(view, first.key), first.former);
  return `${result}; the former content is in the volume ${names} (to return to it: ${command})`;
}
