/**
 * The leader's loop that stores the records of volumes as readers see them, so that the cluster remembers
 * which copy is current when the tasks and nodes that showed it are gone. It gives no orders to nodes.
 */
import { CLUSTER_BACKUP } from "../../../../shared/model/backup.js";
import { type Node, readableFormat } from "../../../../shared/model/node.js";
import type { KeyedLoop, LoopContext } from "../../../leader/loops/loop.js";
import { WorkQueue } from "../../../leader/loops/work-queue.js";
import { repositoryFacts } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import { VolumeIndex } from "../../../scheduling/volumes/core/lookup/volume-index.js";
import { namesOfTask } from "../../../scheduling/volumes/core/model/mounts.js";
import { hasRoom } from "../../../store/batches.js";
import type { StoreEvent } from "../../../store/core/change.js";
import { isReadableByManagers, RECORDS_FORMAT } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Transaction } from "../../../store/store-access.js";
import { planRecords } from "./core/plan-records.js";
import { putRepository, putVolume, removeVolume } from "./write-volumes.js";

/** Their commands share disk syncs. */
const NAMES_AT_ONCE = 64;
/** A plan reads all volumes of its name, so the reports of thousands of nodes are collected first. */
const VOLUMES_PER_MS_OF_DELAY = 4;
const DELAY_MIN_MS = 25;

/** How long events are collected before so many volumes are read again; undefined for few. */
export function collectingDelayMs(volumes: number): number | undefined {
  const delayMs = volumes / VOLUMES_PER_MS_OF_DELAY;
  return delayMs < DELAY_MIN_MS ? undefined : delayMs;
}

export function volumeKeeper({ clock, store }: LoopContext): KeyedLoop {
  const queue = new WorkQueue<string>(clock);
  const delaysMs = new Map<string, number>();

  const enqueueAll = (): void => {
    const view = store.committed;
    for (const name of [...view.index(VolumeIndex).names(), ...view.backups().map(({ id }) => id)])
      queue.enqueue(name);
  };

  // The events of this command lead to the next, for the records that did not fit.
  const reconcile = (tx: Transaction, name: string): void => {
    const { view } = tx;
    if (!isReadableByManagers(view, RECORDS_FORMAT)) return;
    if (name === CLUSTER_BACKUP) {
      if (view.backup(name) !== undefined) putRepository(tx, repositoryFacts(view));
      return;
    }
    const { changed, removedKeys, wakeInMs } = planRecords(view, name, tx.atMs);
    const delayMs = collectingDelayMs(view.index(VolumeIndex).named(name).all.length);
    if (delayMs === undefined) delaysMs.delete(name);
    else delaysMs.set(name, delayMs);
    if (wakeInMs !== undefined) queue.enqueueAfter(name, wakeInMs);
    for (const volume of changed) if (hasRoom(tx)) putVolume(tx, volume);
    for (const key of removedKeys) if (hasRoom(tx)) removeVolume(tx, key);
  };

  return {
    name: "volume keeper",
    queue,
    concurrency: NAMES_AT_ONCE,
    start: enqueueAll,
    observe(events) {
      const index = store.committed.index(VolumeIndex);
      for (const event of events) {
        if (event.type === "node" && isOldManager(event.before) && !isOldManager(event.after))
          enqueueAll();
        const started = namesOfStartedTask(store.committed, event);
        for (const name of [...index.namesAffectedBy(event), ...started]) {
          const delayMs = delaysMs.get(name);
          if (delayMs === undefined) queue.enqueue(name);
          else queue.enqueueAfter(name, delayMs);
        }
      }
    },
    pass: (name) => store.update((tx) => reconcile(tx, name)),
  };
}

/** The start of a task changes no copy, but its service is about to become a writer. */
function namesOfStartedTask(view: StoreView, event: StoreEvent): readonly string[] {
  if (event.type !== "task" || event.after?.ranAtMs === undefined) return [];
  return event.before?.ranAtMs === undefined ? namesOfTask(view, event.after) : [];
}

function isOldManager(node: Node | undefined): boolean {
  return node?.manager !== undefined && readableFormat(node) < RECORDS_FORMAT;
}
