/** Operations on the volumes of three members, of which two must stay ready. */
import { afterEach, beforeEach, expect, test } from "vitest";

import type { OperationRequest } from "../../../manager/features/volumes/operations/core/operation-request.js";
import { allOperations } from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { stopOf } from "../../../manager/scheduling/volumes/core/model/operation-kinds.js";
import { switchOff } from "./random-events.js";
import { closeScene, openScene, type Scene } from "./scene.js";
import type { VolumeHost } from "./volume-host.js";
import { World } from "./world.js";

let scene: Scene;
beforeEach(async () => {
  scene = await openScene(new World({ seed: "quorum", managers: 2, workers: 4 }), ["quorum"]);
});
afterEach(async () => {
  await closeScene(scene);
  expect(scene.world.violation).toBeUndefined();
});

function hostOf(slot: number): VolumeHost {
  return scene.world.hosts.find(({ copies }) =>
    copies.some(({ name }) => name === `quorum-${slot}`),
  )!;
}

function move(slot: number): OperationRequest {
  const { nodeId } = scene.world.hosts.find(({ copies }) => copies.length === 0)!.worker;
  return { operation: "move", volumes: [`quorum-${slot}`], nodeId, mayStop: true };
}

function backup(slot: number): OperationRequest {
  return { operation: "backup", volumes: [`quorum-${slot}`] };
}

test("moves and a backup wait for a drained member, say why, and then take turns", async () => {
  const { user, world } = scene;
  const [drained, requests] = [hostOf(1), [move(2), backup(3)]];
  await user.setAvailability(drained, "drain");
  const ids = [await user.begin(requests[0]!), await user.begin(requests[1]!)];
  await world.advance(30_000);
  const reason = "waiting: service quorum needs 2 ready tasks, and has 2";
  const waiting = allOperations(world.view).filter(({ id }) => ids.includes(id));
  expect(waiting.map(({ step }) => step)).toEqual([reason, reason]);
  let stopsMax = 0;
  world.cluster.store.watch(() => {
    const stopping = allOperations(world.view).filter((running) => stopOf(running)?.volumes.length);
    stopsMax = Math.max(stopsMax, stopping.length);
  });
  await user.setAvailability(drained, "active");
  for (const id of ids) expect((await user.follow(id))?.result).toBe("completed");
  expect(stopsMax).toBe(1);
});

test("a move stops only its own slot, and needs no spare for a stopped one or with the override", async () => {
  const { user, world } = scene;
  const stopped: unknown[] = [];
  world.events.on("stopped", ({ slot }) => stopped.push(slot));
  await user.setAvailability(hostOf(1), "drain");
  const [first, second] = [move(1), { ...move(2), ignoresMinimum: true }];
  expect((await user.carryOut(second))?.result).toBe("completed");
  expect((await user.carryOut(first))?.result).toBe("completed");
  expect(stopped.join()).toBe("1,2");
});

test("a backup gives up after ten minutes, although the reason for its wait changes", async () => {
  const { user, world } = scene;
  const [drained, second] = [hostOf(1), hostOf(2)];
  await user.setAvailability(drained, "drain");
  const id = await user.begin(backup(3));
  const operation = () => allOperations(world.view).find((one) => one.id === id);
  await world.advance(6 * 60_000);
  const switchOn = switchOff(world, second);
  await world.advance(60_000);
  expect(operation()?.step).toBe("waiting: service quorum needs 2 ready tasks, and has 1");
  await world.advance(4 * 60_000);
  expect(operation()).toBeUndefined();
  expect((await user.follow(id))?.result).toBe("failed");
  switchOn();
  await user.setAvailability(drained, "active");
});
