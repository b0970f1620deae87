/**
 * Tracks the ready tasks that do not count towards their service's minimum yet, because their node
 * was away. A node that returns is ready before its agent has reported what became of its tasks. If
 * those tasks counted at once, a waiting stop could take a working member in place of a dead one.
 */
import { SECOND_MS } from "../../../../shared/core/time.js";
import { isAvailable, minAvailable } from "../../../../shared/model/availability.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";
import { isReady } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { AbsentTasks } from "../../../../shared/records/absent-tasks.js";
import type { Change } from "../../../store/core/change.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import type { Action } from "./action.js";

const KIND = "absent-tasks";
/** The agent gets this time to inspect its containers, and to report them. */
export const REPORT_MS = 10 * SECOND_MS;

interface AbsencePlan {
  readonly actions: readonly Action[];
  readonly wakeInMs?: number;
}

export function absentTasks(view: StoreView, serviceId: ServiceId): AbsentTasks["tasks"] {
  return findRecord(view, KIND, serviceId)?.facts.tasks ?? {};
}

export function planAbsences(view: StoreView, serviceId: ServiceId, atMs: number): AbsencePlan {
  const before = absentTasks(view, serviceId);
  if (minAvailable(view.service(serviceId)?.frame ?? {}) === 0)
    return {
      actions: Object.keys(before).length === 0 ? [] : [{ kind: "observe-absences", tasks: {} }],
    };
  const tasks: AbsentTasks["tasks"] = {};
  let wakeInMs = Infinity;
  for (const task of view.tasksOfService(serviceId)) {
    if (!shouldRun(task.desired) || !isReady(task)) continue;
    const known = before[task.id];
    // The clock may have been set back.
    const returnedAtMs = Math.min(atMs, known?.returnedAtMs ?? atMs);
    if (!isAvailable(task, task.nodeId && view.node(task.nodeId))) tasks[task.id] = {};
    else if (known !== undefined && atMs < returnedAtMs + REPORT_MS) {
      tasks[task.id] = { returnedAtMs };
      wakeInMs = Math.min(wakeInMs, returnedAtMs + REPORT_MS - atMs);
    }
  }
  const isSame = canonicalText(tasks) === canonicalText(before);
  return {
    actions: isSame ? [] : [{ kind: "observe-absences", tasks }],
    ...(wakeInMs < Infinity && { wakeInMs }),
  };
}

export function absenceChanges(
  view: StoreView,
  key: ServiceId,
  { tasks }: AbsentTasks,
  atMs: number,
): Change[] {
  const before = findRecord(view, KIND, key);
  if (Object.keys(tasks).length === 0)
    return before ? [{ kind: "remove-record", recordId: before.id }] : [];
  if (!isReadableByManagers(view, RECORDS_FORMAT)) return [];
  const version = view.sequence + 1;
  const created = { id: `${KIND}/${key}`, uid: `${key}-${version}`, createdAtMs: atMs, data: "" };
  return [
    {
      kind: "put-record",
      storedRecord: {
        ...(before ?? created),
        kind: KIND,
        key,
        facts: { tasks },
        version,
        updatedAtMs: atMs,
      },
    },
  ];
}
