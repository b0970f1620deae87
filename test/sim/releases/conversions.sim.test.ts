// Faults during the conversion of a directory. Its client has vanished, as every client of the simulation does.
import { afterEach, beforeEach, expect, test } from "vitest";

import { requestCancellation } from "../../../manager/leader/operations/operation-records.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import { cutPower } from "../whole/faults.js";
import { COPY_MS } from "./directory-copier.js";
import { currentLease, runningTasks } from "./stack-state.js";
import { DIRECTORY, DIRECTORY_VOLUME, FIRST_VERSION } from "./versions.js";
import { World } from "./world.js";

const WORKER = "shop_worker";

let world: World;

beforeEach(async () => {
  world = await World.start({ seed: "conversions" });
  await world.deployWithoutFaults({ ...FIRST_VERSION, directory: "mounted" });
});
afterEach(() => {
  expect(world.violation).toBeUndefined();
});

/** The node and the source of the mount of each running task. */
function workers(): unknown[] {
  return runningTasks(world.context, WORKER).map(({ nodeId, revision, serviceId }) => {
    const { ContainerSpec } = world.cluster.view.revision(serviceId, revision)!.template;
    return [nodeId, ContainerSpec?.Mounts?.[0]?.Source];
  });
}

type Fault = (id: string, host: SimWorker) => void;

const electOther: Fault = () => {
  const { cluster } = world;
  cluster.elect(cluster.managers.findIndex((manager) => manager !== cluster.leader));
};
const reboot: Fault = (_, host) => void world.cluster.clock.after(90_000, cutPower(host));
const cancel: Fault = (id) => void world.clients.write((tx) => requestCancellation(tx, id));

test.each([
  ["the leader is lost", "succeeded", DIRECTORY_VOLUME, electOther],
  ["the host is lost", "failed", DIRECTORY, reboot],
  ["it is cancelled", "cancelled", DIRECTORY, cancel],
])(
  "if %s during the copy, the conversion ends as %s, and the service runs on %s",
  async (_, state, source, fault) => {
    const { nodeId } = runningTasks(world.context, WORKER)[0]!;
    const id = world.clients.deploy({ ...FIRST_VERSION, directory: "converted" });
    await world.until(() => workers().length === 0);
    await world.advance(COPY_MS / 2);
    fault(id, world.context.worker(nodeId)!);
    const result = () => world.ended.find(({ ID }) => ID === id)?.State;
    await world.until(
      () => result() !== undefined && currentLease(world.cluster.view) === undefined,
    );
    await world.until(() => workers().length > 0);
    expect([result(), workers()]).toEqual([state, [[nodeId, source]]]);
  },
);
