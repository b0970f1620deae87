/** The end of an operation: its record goes, and its result enters the history of each of its volumes. */
import type { EndedOperation } from "../../../shared/records/volume-operation.js";
import { backupLogOf, nodeOfCopy } from "../../volumes/core/read-volumes.js";
import { findCopy } from "./copies.js";
import { change, type ChangeStep, type Run } from "./step.js";

type Ending = Pick<Run, "atMs" | "operation" | "view">;

export function end(
  run: Ending,
  result: EndedOperation["result"],
  message: string | ((key: string) => string),
): ChangeStep {
  const { by, committed, id, operation, startedAtMs, volumes } = run.operation;
  const logs = volumes.map((key) => {
    const own = typeof message === "string" ? message : message(key);
    // Whatever ends it late, such as a cancellation, the user must learn that the volume is replaced.
    const text = result === "failed" && committed ? describeUnfinished(run, own) : own;
    const ended = { id, operation, by, startedAtMs, endedAtMs: run.atMs, result, message: text };
    const log = backupLogOf(run.view, key);
    const history = [ended, ...log.history];
    return [key, { ...log, history }] as const;
  });
  return change({ ended: run.operation, logs });
}

/** For an operation that has replaced the current copies, and then met a problem. */
export function describeUnfinished({ operation, view }: Ending, problem: string): string {
  const { committed, parts = [] } = operation;
  const kept = parts.flatMap(({ formerId, key }) => {
    const former = findCopy(view, key, formerId);
    return former && nodeOfCopy(view, former) ? { key, name: former.renameTo ?? former.name } : [];
  });
  const names = kept.map(({ name }) => name).join(" and ");
  const back =
    kept[0] &&
    `; the former content is in the volume ${names} (to return to it: \`skep volume revert ${kept[0].key}\`)`;
  return `${committed?.message ?? ""}, but ${problem}${back ?? ""}`;
}
