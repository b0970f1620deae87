/** Which subjects the planner must look at again after a change of the state. */
import { CLUSTER_BACKUP } from "../../../../../shared/model/backup.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import {
  allOperations,
  allVolumes,
  operationOf,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { Subject } from "./planner.js";

export function allSubjects(view: StoreView, unclosed: readonly string[]): Subject[] {
  const operationIds = [...allOperations(view).map(({ id }) => id), ...unclosed];
  const volumes = allVolumes(view).filter(needsPlanner);
  return [
    ...operationIds.map((id): Subject => `operation/${id}`),
    `schedule/${CLUSTER_BACKUP}`,
    ...volumes.flatMap(({ key }) => subjectsOfVolume(key)),
  ];
}

function needsPlanner({ backups, copies, policy }: Volume): boolean {
  if (policy !== undefined || backups.plan !== undefined || backups.archive !== undefined)
    return true;
  return copies.some(({ renameTo, role }) => renameTo !== undefined || role === "scratch");
}

export function affectedSubjects(
  view: StoreView,
  { after, before, type }: StoreEvent,
): readonly (Subject | "all")[] {
  if (type === "node" || type === "cluster") return ["all"];
  if (type === "service") return before?.frame === after?.frame ? [] : ["all"];
  const record = type === "record" ? (after ?? before) : undefined;
  if (record?.kind === "repository") return ["all"];
  if (record?.kind === "volume-operation")
    return [`operation/${record.key}`, ...record.facts.volumes.flatMap(subjectsOfVolume)];
  if (record?.kind !== "volume") return [];
  const operation = operationOf(view, record.key);
  return [
    ...subjectsOfVolume(record.key),
    ...(operation ? [`operation/${operation.id}` as const] : []),
  ];
}

/** Whether the subject's waits can be for tasks, or for other subjects. The others wait for a time. */
export function followsEveryCommit(subject: Subject): boolean {
  return !subject.startsWith("schedule/") && !subject.startsWith("recovery/");
}

function subjectsOfVolume(key: string): Subject[] {
  return [
    `archive/${key}`,
    `copies/${key}`,
    `holders/${key}`,
    `recovery/${key}`,
    `schedule/${key}`,
  ];
}
