/** A world whose hosts have disks with volumes. */
import { onTestFinished } from "vitest";

import { putVolume } from "../../manager/features/volumes/records/write-volumes.js";
import {
  allVolumes,
  findVolume,
} from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { SECOND_MS } from "../../shared/core/time.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import type { NodeState } from "../../shared/model/node.js";
import { shouldRun } from "../../shared/model/task-state.js";
import type { Volume } from "../../shared/records/volume.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { sampleNode } from "../samples/objects.js";
import { editSpec } from "./service-options.js";
import { World } from "./world.js";

/** Without an id, a copy is reported as by release 0.3.0. */
export type Disk = Record<string, { id?: string; slot?: string; restoredMs?: number }>;

export const RELEASE = { Version: "1", StateFormat: STATE_FORMAT };

export function describeDisk(disk: Disk): NodeDescription {
  const entries = Object.entries(disk);
  return {
    Volumes: Object.fromEntries(entries.map(([name, { slot = "" }]) => [name, slot])),
    RestoredVolumes: Object.fromEntries(
      entries.flatMap(([name, { restoredMs }]) =>
        restoredMs === undefined ? [] : [[name, new Date(restoredMs).toISOString()]],
      ),
    ),
    VolumeDetails: Object.fromEntries(
      entries.flatMap(([name, { id }]) => (id === undefined ? [] : [[name, { ID: id }]])),
    ),
  };
}

export class VolumeWorld {
  readonly world: World;

  private constructor(world: World) {
    this.world = world;
  }

  /** The nodes n1, n2 and so on appear in one command, as they do for the first leader after an upgrade. */
  static async start(...disks: Disk[]): Promise<VolumeWorld> {
    const world = await World.start("volumes");
    onTestFinished(() => world.stop());
    await world.change(...disks.map((disk, at) => creation(`n${at + 1}`, disk)));
    return new VolumeWorld(world);
  }

  join(id: string, disk: Disk, hostname = id): Promise<void> {
    return this.world.change(creation(id, disk, hostname));
  }

  /** @param options as in transcripts; the constraint `id=n1` names a node */
  async create(Name: string, options: Record<string, string> = {}, Labels = {}): Promise<void> {
    await this.world.createService(
      editSpec({ Name, Labels }, { image: "v1", volume: "data", ...options }),
    );
    await this.settle();
  }

  async remove(name: string): Promise<void> {
    await this.world.change({ kind: "remove-service", serviceId: this.world.service(name).id });
    await this.settle();
  }

  report(id: string, disk: Disk, more: NodeDescription = {}): Promise<void> {
    const { description: before, id: nodeId, status } = this.world.node(id);
    const description = { ...before, ...describeDisk(disk), ...more };
    return this.world.change({ kind: "observe-node", nodeId, status, description });
  }

  setState(id: string, state: NodeState): Promise<void> {
    const { id: nodeId, status } = this.world.node(id);
    return this.world.change({ kind: "observe-node", nodeId, status: { ...status, state } });
  }

  removeNode(id: string): Promise<void> {
    return this.world.change({ kind: "remove-node", nodeId: this.world.node(id).id });
  }

  newEpoch(): Promise<void> {
    return this.world.change({
      kind: "update-cluster",
      epoch: this.world.view.cluster()!.epoch + 1,
    });
  }

  volume(key = "data"): Volume {
    return findVolume(this.world.view, key)!;
  }

  async edit(facts: Partial<Volume>, key = "data"): Promise<void> {
    await Promise.all([
      this.world.store.update((tx) => putVolume(tx, { ...this.volume(key), ...facts })),
      this.settle(),
    ]);
  }

  backUp(key = "data"): Promise<void> {
    return this.edit(
      { backups: { ...this.volume(key).backups, lastGoodMs: this.world.clock.wallMs() } },
      key,
    );
  }

  settle(): Promise<void> {
    return this.world.wait(10 * SECOND_MS);
  }

  /** By slot, the node of each task that runs, or why it waits. */
  async tasks(name = "db"): Promise<string[]> {
    await this.settle();
    return this.world.view
      .tasksOfService(this.world.service(name).id)
      .filter(({ desired }) => shouldRun(desired))
      .sort((a, b) => a.slot - b.slot || (a.nodeId! < b.nodeId! ? -1 : 1))
      .map(({ nodeId, status }) =>
        status.state === "running" ? nodeId! : (status.error ?? status.state),
      );
  }

  /** `data [db.1] n1 current, n2 kept` */
  async records(): Promise<string[]> {
    await this.settle();
    return allVolumes(this.world.view).map(({ copies, key, slots }) => {
      const shown = copies.map(
        ({ nodeId, renameTo, role }) =>
          `${nodeId} ${role}${renameTo === undefined ? "" : ` → ${renameTo}`}`,
      );
      return `${key} [${slots.join(" ")}] ${shown.sort().join(", ")}`.trim();
    });
  }
}

function creation(id: string, disk: Disk, Hostname = id) {
  const node = sampleNode({ id, release: RELEASE, labels: { id } });
  const description = { ...node.description, Hostname, ...describeDisk(disk) };
  return { kind: "create-node", node: { ...node, description } } as const;
}
