/** The nodes, tasks and records of the volume `data` at one moment, in a store on which no loop runs. */
import { reportOf } from "../../manager/scheduling/volumes/core/model/reports.js";
import { isSpare, NO_BACKUPS } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import type { VolumeInput } from "../../manager/scheduling/volumes/core/reconcile/draft.js";
import type { Change } from "../../manager/store/core/change.js";
import type { StoreView } from "../../manager/store/core/view.js";
import { createMemoryStore } from "../../manager/store/memory-store.js";
import type { NodeId } from "../../shared/model/ids.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import type { Volume, VolumeCopy } from "../../shared/records/volume.js";
import { sampleNode, sampleService, sampleTask } from "../samples/objects.js";
import { describeDisk, type Disk } from "../scenarios/volume-world.js";

export interface VolumeSketch {
  /** The disks by node. A node that is left out is not in the cluster. */
  readonly nodes: Readonly<Record<string, Disk>>;
  readonly down?: readonly string[];
  /** The host names that differ from the ids of their nodes. */
  readonly hostnames?: Readonly<Record<string, string>>;
  /** These nodes were created after the tasks. The others are as old as the recorded copies. */
  readonly joinedAgain?: readonly string[];
  /** The service `db` mounts the volume. It has one replica by default. */
  readonly replicas?: number;
  readonly labels?: Readonly<Record<string, string>>;
  readonly tasks?: readonly SlotTask[];
  readonly stored?: readonly Volume[];
  /** The keys of the volumes that are in an operation. */
  readonly busy?: readonly string[];
  /** The keys in `busy` whose operation is a backup. */
  readonly backingUp?: readonly string[];
}

export interface SlotTask {
  readonly slot: number;
  readonly node: string;
  /** Without it, the task runs. */
  readonly endedAtMs?: number | undefined;
}

/** The nodes are created at 0, the tasks at this time, and the nodes that have joined again at twice this time. */
export const TASKS_CREATED_MS = 1_000_000;

const TEMPLATE = {
  ContainerSpec: { Mounts: [{ Type: "volume" as const, Source: "data", Target: "/data" }] },
};

export async function buildSketch(
  sketch: VolumeSketch,
): Promise<{ view: StoreView; input: VolumeInput }> {
  const clock = new ManualClock(0);
  const { store } = createMemoryStore({ clock });
  const { joinedAgain = [] } = sketch;
  const early = Object.keys(sketch.nodes).filter((id) => !joinedAgain.includes(id));
  const stages = [
    newNodes(sketch, early),
    newServiceAndTasks(sketch),
    newNodes(sketch, joinedAgain),
  ];
  for (const changes of stages) {
    await store.update((tx) => {
      for (const change of changes) tx.apply(change);
    });
    clock.shiftWall(TASKS_CREATED_MS);
  }
  const view = store.committed;
  const reports = view
    .nodes()
    .flatMap((node) =>
      Object.keys(node.description!.Volumes!).map((name) => reportOf(node, name)!),
    );
  const input = {
    name: "data",
    stored: sketch.stored ?? [],
    reports,
    services: view.services(),
    busyKeys: new Set(sketch.busy),
    backingUpKeys: new Set(sketch.backingUp),
    verifyingKeys: new Set<string>(),
  };
  return { view, input };
}

function newNodes(sketch: VolumeSketch, ids: readonly string[]): Change[] {
  const { down = [], hostnames = {}, nodes } = sketch;
  return ids.map((id) => {
    const node = sampleNode({ id, state: down.includes(id) ? "down" : "ready" });
    const description = { Hostname: hostnames[id] ?? id, ...describeDisk(nodes[id]!) };
    return { kind: "create-node", node: { ...node, description } };
  });
}

function newServiceAndTasks(sketch: VolumeSketch): Change[] {
  const { labels = {}, replicas = 1, tasks = [] } = sketch;
  const { revision, service } = sampleService({ name: "db", replicas, template: TEMPLATE });
  const frame = { ...service.frame, Labels: labels };
  const changes: Change[] = [{ kind: "create-service", service: { ...service, frame }, revision }];
  for (const { endedAtMs, node, slot } of tasks) {
    const state = endedAtMs === undefined ? "running" : "failed";
    const task = sampleTask({ node, slot, state, createdAtMs: endedAtMs ?? 0 });
    changes.push({ kind: "create-task", task: { ...task, ranAtMs: 0 } });
  }
  return changes;
}

export function record(
  key: string,
  slots: string[],
  copies: VolumeCopy[],
  facts: Partial<Volume> = {},
): Volume {
  const options = { driver: {}, labels: {} };
  return { key, name: "data", epoch: 0, slots, copies, options, backups: NO_BACKUPS, ...facts };
}

export function current(id: string, node: string, facts: Partial<VolumeCopy> = {}): VolumeCopy {
  const place = { nodeId: node as NodeId, hostname: node };
  const origin = { kind: "empty", atMs: 0 } as const;
  return { id, name: "data", ...place, role: "current", origin, lineage: id, ...facts };
}

export function kept(id: string, node: string, facts: Partial<VolumeCopy> = {}): VolumeCopy {
  return current(id, node, { role: "kept", ...facts });
}

/** `data [db.1] a@n1 current, b@n2 spare` */
export function describeRecord(volume: Volume): string {
  const copies = volume.copies.map((copy) => {
    const role = isSpare(volume, copy) ? "spare" : copy.role;
    const words = [`${copy.id}@${copy.nodeId}`, copy.doubt === "missing" ? "missing" : role];
    if (copy.renameTo !== undefined) words.push(`→ ${copy.renameTo}`);
    return words.join(" ");
  });
  return `${volume.key} [${volume.slots.join(" ")}] ${copies.join(", ")}`.trim();
}
