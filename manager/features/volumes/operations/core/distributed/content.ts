/**
 * Whether distributed data still continues its backups. Its tasks start empty when all hosts are lost, and
 * a scheduled backup of that must not become the one that a restore chooses.
 */
import { isKeptBackup } from "../../../../../../shared/model/backup.js";
import type { Snapshot } from "../../../../../../shared/records/backups.js";
import type { DistributedContent } from "../../../../../../shared/records/distributed-content.js";
import {
  type DistributedData,
  findDistributed,
  sameNameVolumes,
} from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import { mountedName, sourcesOf } from "../../../../../scheduling/volumes/core/model/mounts.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { eligibleNodes, readyMembers } from "../nodes/distributed-access.js";
import { change, type Step, type VolumePlanningInput } from "../step.js";

/** A holder is a copy or a node that is known to have the data. One surviving holder is enough, and a share can have thousands. */
const HOLDERS_MAX = 32;

/** A member that is ready beside a holder has the data too, so hosts can be replaced one by one. */
export function planHolders({ view }: VolumePlanningInput, key: string): Step | undefined {
  const data = findDistributed(view, key);
  const content = data?.volume.content;
  if (data === undefined || content === undefined) return undefined;
  const present = presentHolders(view, data);
  const isKnown = (holder: string): boolean => content.holders.includes(holder);
  // The first backup can precede the nodes' reports of the volumes.
  const hasData = content.holders.length === 0 || present.some(isKnown);
  if (hasData && !present.every(isKnown)) {
    const holders = [...new Set([...present, ...content.holders])].slice(0, HOLDERS_MAX);
    return change({ volumes: [{ ...data.volume, content: { ...content, holders } }] });
  }
  // Changes of nodes reach every subject, and those of tasks only one that waits.
  return data.kind === "replicated" ? { kind: "wait", name: "members" } : undefined;
}

/**
 * Members that have restored the database from its archive have not started empty, although their volumes
 * are new. Their primary reports the identity of the database that the backups are of.
 */
export function planIdentity(
  view: StoreView,
  data: DistributedData,
  database: string,
): Step | undefined {
  const { content } = data.volume;
  if (content === undefined) return undefined;
  const store = (changed: DistributedContent): Step =>
    change({ volumes: [{ ...data.volume, content: changed }] });
  if (isContinued(view, data))
    return content.database === undefined ? store({ ...content, database }) : undefined;
  const holders = presentHolders(view, data);
  return content.database === database && holders.length > 0
    ? store({ ...content, holders })
    : undefined;
}

/** The content as it is now. @param lineage for content that does not continue the recorded one */
export function presentContent(
  view: StoreView,
  data: DistributedData,
  lineage: string,
): DistributedContent {
  const { content } = data.volume;
  return content && isContinued(view, data)
    ? content
    : { lineage, holders: presentHolders(view, data) };
}

/** Why a user must choose between the present content and the backups; undefined if the content continues them. */
export function doubtAbout(view: StoreView, data: DistributedData): string | undefined {
  if (data.volume.content?.isUnfinished === true) return "its last restore is unfinished";
  if (!lastBackup(data) || presentHolders(view, data).length === 0 || isContinued(view, data))
    return undefined;
  return "it may have started empty since its last backup";
}

/** The doubt, with the commands that end it. */
export function uncertainContentReason(view: StoreView, data: DistributedData): string | undefined {
  const { key } = data.volume;
  const doubt = doubtAbout(view, data);
  const choice = `restore it with \`skep backup restore ${key}\`, or accept its content with \`skep backup run ${key}\``;
  return doubt === undefined ? undefined : `${doubt}: ${choice}`;
}

/** Whether `uncertainContentReason` cannot tell yet: a member can be ready before its node has reported its volume. */
export function awaitsHolders(view: StoreView, data: DistributedData): boolean {
  if (!lastBackup(data) || data.volume.content?.holders.length === 0) return false;
  return presentHolders(view, data).length === 0;
}

export function lastBackup({ volume }: DistributedData): Snapshot | undefined {
  return volume.backups.snapshots.find((snapshot) => !isKeptBackup(snapshot));
}

function isContinued(view: StoreView, data: DistributedData): boolean {
  return presentHolders(view, data).some((holder) => data.volume.content?.holders.includes(holder));
}

function presentHolders(view: StoreView, data: DistributedData): string[] {
  const { kind, service, source } = data;
  if (kind === "shared")
    return eligibleNodes(view, data)
      .map(({ id }) => id)
      .sort()
      .slice(0, HOLDERS_MAX);
  const isLocal = sourcesOf(view, service).includes(source);
  const holders: string[] = [];
  for (const { node, task } of readyMembers(view, data)) {
    if (!isLocal) {
      holders.push(node.id);
      continue;
    }
    const name = mountedName(source, { service, slot: task.slot }, node) ?? "";
    const { copy } = sameNameVolumes(view, name).byNode.get(node.id) ?? {};
    if (copy !== undefined) holders.push(copy.lineage || copy.id);
  }
  return holders.slice(0, HOLDERS_MAX);
}
