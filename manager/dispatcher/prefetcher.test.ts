/** The nodes of an update's next step pull its image in advance. */
import { expect, test } from "vitest";

import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { ImageRequest } from "../../shared/model/image-request.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import {
  sampleNode,
  sampleRevision,
  sampleService,
  sampleTask,
} from "../../test/samples/objects.js";
import { createMemoryStore } from "../store/memory-store.js";
import { Prefetcher } from "./prefetcher.js";

/** Four tasks on a node each. @returns what nodes are asked to pull as the first two are replaced */
async function update(template: TaskSpec, state: "updating" | "paused" = "updating") {
  const clock = new ManualClock();
  const { store } = createMemoryStore({ clock });
  const asked: string[] = [];
  const nodeIds = ["n1", "n2", "n3", "n4"] as NodeId[];
  const sessions = new Map(
    nodeIds.map((id) => [
      id,
      {
        prefetch: ({ image }: ImageRequest) => void asked.push(`${id} ${image}`),
        prefetchNetwork: () => undefined,
      },
    ]),
  );
  const prefetcher = new Prefetcher({ store, clock, sessions });
  store.watch(({ events }) => prefetcher.observe(events));
  const { service, revision } = sampleService({
    template: { ContainerSpec: { Image: "web:1" } },
    update: { Parallelism: 2 },
  });
  await store.update((tx) => {
    tx.apply({ kind: "create-service", service, revision });
    for (const [at, id] of nodeIds.entries()) {
      tx.apply({ kind: "create-node", node: sampleNode({ id }) });
      tx.apply({ kind: "create-task", task: sampleTask({ slot: at + 1, node: id }) });
    }
  });
  await clock.advance(1_000);
  const { id: serviceId, frame, version: expectedVersion } = store.committed.service(service.id)!;
  const newRevision = sampleRevision({ serviceId, number: 2, template });
  await store.update((tx) =>
    tx.apply({
      kind: "update-service",
      serviceId,
      expectedVersion,
      frame,
      revision: 2,
      newRevision,
      update: { state, message: "", startedAtMs: 0 },
    }),
  );
  const replace = async (slot: number) => {
    const task = sampleTask({ id: `new${slot}`, slot, revision: 2, state: "pending" });
    await store.update((tx) => tx.apply({ kind: "create-task", task }));
    await clock.advance(1_000);
    return asked.splice(0);
  };
  return [await replace(1), await replace(2)];
}

const ContainerSpec = { Image: "web:2" };

test("as many as the parallelism are ahead, and each is asked once", async () => {
  expect(await update({ ContainerSpec })).toEqual([["n2 web:2", "n3 web:2"], ["n4 web:2"]]);
});

test.each<[string, TaskSpec, "updating" | "paused"]>([
  ["the update is paused", { ContainerSpec }, "paused"],
  [
    "the old tasks use the same tag",
    { ContainerSpec: { Image: "web:1" }, ForceUpdate: 1 },
    "updating",
  ],
  ["the registry is another", { ContainerSpec: { Image: "registry.example/web:2" } }, "updating"],
  [
    "the constraints differ",
    { ContainerSpec, Placement: { Constraints: ["node.id==n1"] } },
    "updating",
  ],
])("none is asked if %s", async (_what, template, state) => {
  expect(await update(template, state)).toEqual([[], []]);
});
