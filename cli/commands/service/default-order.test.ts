// What becomes of the default order of `skep deploy` when the service is edited.
import { expect, test } from "vitest";

import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const CREATE =
  "service create --detach --no-resolve-image --name web --update-order start-first --rollback-order start-first --label skep.default-order=update,rollback";
const MOUNT = "source=data,target=/data";

test.each([
  ["", `--mount-add ${MOUNT}`, "stop-first stop-first"],
  [`--mount ${MOUNT}`, "", "stop-first stop-first"],
  ["", `--mount-add ${MOUNT},readonly`, "start-first start-first update,rollback"],
  ["", `--mount-add ${MOUNT} --update-order start-first`, "start-first stop-first"],
  ["", "--rollback-order start-first", "start-first start-first update"],
])("created with '%s' and updated with '%s'", async (created, updated, expected) => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.skep(`${CREATE} ${created} v1`);
  if (updated !== "") await swarm.skep(`service update --detach ${updated} web`);
  const { Labels, RollbackConfig, UpdateConfig } = (await swarm.service("web")).Spec;
  const found = [UpdateConfig?.Order, RollbackConfig?.Order, Labels?.["skep.default-order"]];
  expect(found.join(" ").trim()).toBe(expected);
});

test("the return to a revision with a volume stops the old task first", async () => {
  await using swarm = await SimulatedSwarm.start();
  await swarm.skep(`${CREATE} --mount ${MOUNT} v1`);
  const order = "--rollback-order start-first --label-add skep.default-order=rollback";
  await swarm.skep(`service update --detach --mount-rm /data ${order} web`);
  expect((await swarm.service("web")).Spec.RollbackConfig?.Order).toBe("start-first");
  await swarm.skep("service rollback --detach --to 1 web");
  expect((await swarm.service("web")).Spec.RollbackConfig?.Order).toBe("stop-first");
});
