/** A world with a volume, and an operation that stops its tasks. */
import { onTestFinished } from "vitest";

import { allVolumes } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { currentCopy } from "../../manager/scheduling/volumes/core/model/volume-state.js";
import { createRecord, removeRecord } from "../../manager/store/records/write-records.js";
import type { Transaction } from "../../manager/store/store-access.js";
import { SECOND_MS } from "../../shared/core/time.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { LocalBackup, Stop } from "../../shared/records/volume-operation.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { sampleNode } from "../samples/objects.js";
import { sampleNetwork } from "../store/samples.js";
import { editSpec } from "./service-options.js";
import { World } from "./world.js";

export const NETWORK = sampleNetwork("app");

/** The service `db` has the volume `data`. Each of two nodes has one CPU. */
export async function startWith(
  options: Record<string, string>,
  more: ServiceSpec = {},
): Promise<World> {
  const world = await World.start("stops");
  onTestFinished(() => world.stop());
  const release = { Version: "1", StateFormat: STATE_FORMAT };
  for (const id of ["n1", "n2"]) {
    const node = sampleNode({ id, release, nanoCpus: 1e9, networkPlugins: ["overlay"] });
    await world.change({ kind: "create-node", node });
    await report(world, id, { Volumes: {}, VolumeDetails: {} });
  }
  await world.change({ kind: "create-network", network: NETWORK });
  await world.createService(
    editSpec({ Name: "db", ...more }, { image: "v1", volume: "data", ...options }),
  );
  await world.wait(SECOND_MS);
  return world;
}

export function report(world: World, id: string, more: NodeDescription): Promise<void> {
  const { description, id: nodeId, status } = world.node(id);
  return world.change({
    kind: "observe-node",
    nodeId,
    status,
    description: { ...description, ...more },
  });
}

export async function write(world: World, update: (tx: Transaction) => unknown): Promise<void> {
  await Promise.all([world.store.update((tx) => void update(tx)), world.wait(2)]);
}

/** Stops the volume that is on n1. */
export async function stop(world: World, holdId = "h"): Promise<LocalBackup & { stop: Stop }> {
  const volumes = allVolumes(world.view)
    .filter((one) => currentCopy(one)?.nodeId === "n1")
    .map(({ key }) => key);
  const { epoch } = world.view.cluster()!;
  const request = { id: "o", operation: "backup", by: "user", startedAtMs: 0, step: "" } as const;
  const operation = { ...request, epoch, named: volumes, volumes, stop: { holdId, volumes } };
  await write(world, (tx) =>
    createRecord(tx, { kind: "volume-operation", key: "o", facts: operation }),
  );
  return operation;
}

export function end(world: World): Promise<void> {
  return write(world, (tx) => removeRecord(tx, "volume-operation", "o"));
}
