/** Which subjects the planner must look at again after a change of the state. */
import { CLUSTER_BACKUP } from "../../../../../shared/model/backup.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import {
  allOperations,
  allVolumes,
  findVolume,
  operationOf,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { allSets } from "../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { nodesWithSnapshots } from "../../../../scheduling/volumes/core/model/snapshot-holders.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { Subject } from "./planner.js";

const TIMED_KINDS = ["conversion", "recovery", "schedule", "snapshots", "standby", "switchover"];

export function allSubjects(view: StoreView, unclosed: readonly string[]): Subject[] {
  const operationIds = [...allOperations(view).map(({ id }) => id), ...unclosed];
  const all = allVolumes(view);
  const volumes = all.filter(needsPlanner);
  return [
    ...operationIds.map((id): Subject => `operation/${id}`),
    `schedule/${CLUSTER_BACKUP}`,
    ...volumes.flatMap(({ key }) => subjectsOfVolume(key)),
    ...all.flatMap((volume) => subjectsOfStandby(view, volume)),
    ...subjectsOfSets(view),
  ];
}

function needsPlanner({ backups, copies, policy }: Volume): boolean {
  if (policy !== undefined || backups.plan !== undefined || backups.archive !== undefined)
    return true;
  // The snapshots of releases give way when a node reports that its pool fills.
  return copies.some(
    ({ renameTo, role, snapshot }) => (renameTo ?? snapshot) !== undefined || role === "scratch",
  );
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
    return [
      `operation/${record.key}`,
      ...record.facts.volumes.flatMap(subjectsOfVolume),
      ...subjectsAroundStandbys(view, record.facts.volumes),
    ];
  if (record?.kind !== "volume") return [];
  const operation = operationOf(view, record.key);
  return [
    ...subjectsOfVolume(record.key),
    ...subjectsAroundStandbys(view, [record.key]),
    ...(operation ? [`operation/${operation.id}` as const] : []),
  ];
}

/** Whether the subject's waits can be for tasks, or for other subjects. The others wait for a time. */
export function followsEveryCommit(subject: Subject): boolean {
  return !TIMED_KINDS.some((kind) => subject.startsWith(`${kind}/`));
}

/** A volume that joins or leaves a set can change the first volume of any set. */
function subjectsAroundStandbys(view: StoreView, keys: readonly string[]): Subject[] {
  const own = keys
    .map((key) => findVolume(view, key))
    .filter((volume) => volume !== undefined)
    .flatMap((volume) => subjectsOfStandby(view, volume));
  return [...own, ...subjectsOfSets(view)];
}

function subjectsOfSets(view: StoreView): Subject[] {
  return allSets(view).map(([first]): Subject => `standby/${first?.key ?? ""}`);
}

function subjectsOfStandby(view: StoreView, volume: Volume): Subject[] {
  const { key, snapshotsToDrop, standby, unusedSnapshots } = volume;
  if (standby !== undefined)
    return [`recovery/${key}`, `switchover/${key}`, `conversion/${key}`, `snapshots/${key}`];
  const isRecorded = (snapshotsToDrop ?? unusedSnapshots) !== undefined;
  return isRecorded || nodesWithSnapshots(view, key).length > 0 ? [`snapshots/${key}`] : [];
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
