/** The API with nodes that only report their volumes. No leader runs, so a test advances the operations itself. */
import { buffer } from "node:stream/consumers";

import type { VolumesOfNodes } from "../../manager/features/volumes/memory.js";
import { end } from "../../manager/features/volumes/operations/core/backup-log/ending.js";
import { write } from "../../manager/features/volumes/operations/write-step.js";
import { putRepository, putVolume } from "../../manager/features/volumes/records/write-volumes.js";
import {
  allOperations,
  findVolume,
  newVolume,
  repositoryFacts,
} from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { keptName } from "../../manager/scheduling/volumes/core/model/copy-names.js";
import type { Transaction } from "../../manager/store/store-access.js";
import { NotFoundError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { NodeOrder } from "../../shared/model/node-order.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import type { Volume, VolumeCopy } from "../../shared/records/volume.js";
import type { VolumeOperation } from "../../shared/records/volume-operation.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { ApiFixture, TASK_TEMPLATE } from "./api-fixture.js";
import { runSkep, type SkepOptions, type SkepRun } from "./run-skep.js";

interface Reported {
  readonly host: string;
  readonly name: string;
  readonly id: string;
  readonly slot: string;
}

type RunOptions = Omit<SkepOptions, "clock" | "socketPath"> & {
  /** One runs in each pause of the command. */
  readonly steps?: (() => unknown)[];
};

/** Each is also the id of its node. */
const HOSTS = ["host1", "host2", "host3"];

export class VolumeApi {
  api!: ApiFixture;
  readonly orders: NodeOrder[] = [];
  failure: Error | undefined;
  /** The agents of these hosts report only the names of their volumes, as in release 0.3.0. */
  readonly hostsWithoutDetails = new Set<string>();
  #reported: Reported[] = [];

  static async start(): Promise<VolumeApi> {
    const world = new VolumeApi();
    world.api = await ApiFixture.start({ volumes: world.#nodes() });
    for (const host of HOSTS) await world.api.addNode(host, {}, host as NodeId);
    await world.api.store.update((tx) => world.#report(tx));
    return world;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.api[Symbol.asyncDispose]();
  }

  /** The ids of the copies that the nodes have. */
  get copies(): string[] {
    return this.#reported.map(({ id }) => id);
  }

  get operations(): readonly VolumeOperation[] {
    return allOperations(this.api.store.committed);
  }

  skep(line: string, { steps = [], ...options }: RunOptions = {}): Promise<SkepRun> {
    const sleep = async (): Promise<void> => {
      await steps.shift()!();
    };
    const { socketPath } = this.api;
    return runSkep(line.split(" "), { ...options, socketPath, clock: { ...systemClock, sleep } });
  }

  addRepository(): Promise<void> {
    const settings = { repository: "/backups", image: "restic", schedule: "@hourly", keep: "1" };
    return this.api.store.update((tx) =>
      putRepository(tx, { ...repositoryFacts(tx.view), settings }),
    );
  }

  async addService(name: string, volumes: readonly string[], spec: object = {}): Promise<void> {
    const Mounts = volumes.map((Source) => ({ Type: "volume", Source, Target: `/${Source}` }));
    const ContainerSpec = { ...TASK_TEMPLATE.ContainerSpec, Mounts };
    await this.api.create(name, { TaskTemplate: { ContainerSpec }, ...spec });
  }

  /** Adds a copy to the record and to its node. It is a kept one if it has been replaced. */
  addCopy(key: string, id: string, host: string, fields: Partial<VolumeCopy> = {}): Promise<void> {
    return this.api.store.update((tx) => {
      const volume = findVolume(tx.view, key) ?? newVolume(tx.view, key);
      const [slot = "db.1"] = volume.slots;
      const copy: VolumeCopy = {
        id,
        nodeId: host as NodeId,
        hostname: host,
        origin: { kind: "empty", atMs: tx.atMs },
        lineage: "",
        ...(fields.replacedAtMs === undefined
          ? { role: "current", name: volume.name }
          : { role: "kept", name: keptName(volume.name, id) }),
        ...fields,
      };
      this.#reported.push({ host, name: copy.name, id, slot });
      putVolume(tx, { ...volume, slots: [slot], copies: [...volume.copies, copy] });
      this.#report(tx);
    });
  }

  change(key: string, changed: (volume: Volume) => Volume): Promise<void> {
    return this.api.store.update((tx) => putVolume(tx, changed(findVolume(tx.view, key)!)));
  }

  advance(fields: Partial<VolumeOperation>): Promise<void> {
    return this.api.store.update((tx) =>
      write(tx, { operation: { ...this.operations[0]!, ...fields } as VolumeOperation }),
    );
  }

  end(result: "completed" | "failed", message: Parameters<typeof end>[2]): Promise<void> {
    return this.api.store.update((tx) =>
      write(
        tx,
        end({ atMs: tx.atMs, view: tx.view, operation: this.operations[0]! }, result, message),
      ),
    );
  }

  async lose(host: string): Promise<void> {
    const status = { state: "down", message: "", address: "" } as const;
    await this.api.store.update((tx) =>
      tx.apply({ kind: "observe-node", nodeId: host as NodeId, status }),
    );
  }

  #nodes(): VolumesOfNodes {
    return {
      read: (host, { name }) => Promise.reject(new NotFoundError("volume", `${host}/${name}`)),
      remove: async (host, name) => {
        const removed = this.#reported.find((copy) => copy.host === host && copy.name === name);
        if (removed === undefined) throw new NotFoundError("volume", name);
        this.#reported = this.#reported.filter((copy) => copy !== removed);
        await this.api.store.update((tx) => this.#report(tx));
      },
      write: async (host, { name, slot }, content) => {
        await buffer(content);
        this.#reported.push({ host, name, slot, id: "archived" });
        await this.api.store.update((tx) => this.#report(tx));
      },
      carryOut: async (_host, order) => {
        if (this.failure !== undefined) throw this.failure;
        if (order.kind !== "find-path" && order.kind !== "import") this.orders.push(order);
        if (order.kind === "discard")
          this.#reported = this.#reported.filter(({ id }) => id !== order.copy.id);
        await this.api.store.update((tx) => this.#report(tx));
      },
    };
  }

  #report(tx: Transaction): void {
    for (const { id } of tx.view.nodes().filter((node) => HOSTS.includes(node.id))) {
      const own = this.#reported.filter(({ host }) => host === id);
      if (this.hostsWithoutDetails.has(id)) reportNames(tx, id, own);
      else reportVolumes(tx, id, own);
    }
  }
}

/** Describes the node as an agent of this release would. */
export function reportVolumes(
  tx: Transaction,
  nodeId: NodeId,
  own: readonly Reported[] = [],
): void {
  const node = tx.view.node(nodeId)!;
  const description = {
    ...node.description,
    Release: { Version: "test", StateFormat: STATE_FORMAT },
    Volumes: Object.fromEntries(own.map(({ name, slot }) => [name, slot])),
    VolumeDetails: Object.fromEntries(
      own.map(({ id, name }) => [name, { ID: id, Labels: {}, Options: {} }]),
    ),
  };
  tx.apply({ kind: "observe-node", nodeId, status: node.status, description });
}

function reportNames(tx: Transaction, nodeId: NodeId, own: readonly Reported[]): void {
  const node = tx.view.node(nodeId)!;
  const { VolumeDetails: _details, ...rest } = node.description ?? {};
  const Volumes = Object.fromEntries(own.map(({ name, slot }) => [name, slot]));
  const description = { ...rest, Volumes };
  tx.apply({ kind: "observe-node", nodeId, status: node.status, description });
}
