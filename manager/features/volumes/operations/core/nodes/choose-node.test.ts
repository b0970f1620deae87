import { expect, test } from "vitest";

import { N1, OperationWorld } from "../../../../../../test/backups/operation-world.js";
import { chooseTarget } from "./choose-node.js";

test.each([
  [[], "n2"],
  [["n2"], "n3"],
  [["n2", "n3"], "n2"],
])("with a fault of the firewall on %j, a volume moves to %s", async (faulty: string[], target) => {
  const world = await OperationWorld.start({ a: { keep: "all" } });
  await world.join("n3");
  await world.pass(1);
  const Network = { FirewallFault: { Cause: "drops packets", Remedy: "Accept them." } };
  const nodes = world.view
    .nodes()
    .filter(({ id }) => id !== N1)
    .map((node) =>
      faulty.includes(node.id) ? { ...node, description: { ...node.description, Network } } : node,
    );
  expect(chooseTarget(world.view, { operation: "move", by: "user", volumes: ["a"] }, nodes)).toBe(
    target,
  );
});
