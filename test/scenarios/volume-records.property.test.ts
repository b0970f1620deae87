/** What holds for the records of volumes after any sequence of changes to hosts, disks and services. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { volumesNamed } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { VolumeIndex } from "../../manager/scheduling/volumes/core/lookup/volume-index.js";
import type { StoreView } from "../../manager/store/core/view.js";
import { byTier } from "../setup/tier.js";
import { VolumeWorld } from "./volume-world.js";

const MODES = [
  {},
  { replicas: "2" },
  { mode: "global" },
  { stay: "false" },
  { constraint: "id!n1" },
];

interface Step {
  readonly cluster: VolumeWorld;
  readonly node: string;
  readonly choice: number;
  /** It differs in each step. */
  readonly id: string;
}

const STEPS: Record<string, (step: Step) => Promise<unknown> | undefined> = {
  service: ({ choice, cluster }) =>
    cluster.world.view.serviceByName(`s${choice}`)
      ? cluster.remove(`s${choice}`)
      : cluster.create(`s${choice}`, MODES[choice]),
  byHand: ({ cluster, id, node }) => cluster.report(node, { data: { id } }),
  labelled: ({ choice, cluster, id, node }) =>
    cluster.report(node, { data: { id, slot: `s${choice}.1` } }),
  restored: ({ cluster, id, node }) =>
    cluster.report(node, { data: { id, restoredMs: cluster.world.clock.wallMs() } }),
  wiped: ({ cluster, node }) => cluster.report(node, {}),
  down: ({ cluster, node }) => cluster.setState(node, "down"),
  up: ({ cluster, node }) => cluster.setState(node, "ready"),
  replaced: ({ cluster, id, node }) => cluster.removeNode(node).then(() => cluster.join(id, {})),
  cloned: ({ cluster, id, node }) => {
    const { ID } = cluster.world.node(node).description!.VolumeDetails!["data"] ?? {};
    return cluster.join(id, ID === undefined ? {} : { data: { id: ID } });
  },
  epoch: ({ cluster }) => cluster.newEpoch(),
  backup: ({ cluster }) => {
    const [first] = volumesNamed(cluster.world.view, "data");
    return first && cluster.backUp(first.key);
  },
};

function checkRecords(view: StoreView): void {
  const volumes = volumesNamed(view, "data");
  expect(volumes, "the cache").toEqual(new VolumeIndex(view).named("data").all);
  const slots = volumes.flatMap((one) => one.slots);
  expect(slots).toEqual([...new Set(slots)]);
  for (const { copies } of volumes)
    expect(copies.filter(({ role }) => role === "current").length).toBeLessThan(2);
  const listed = volumes.flatMap(({ copies }) => copies).filter(({ doubt }) => doubt !== "missing");
  for (const { description, id } of view.nodes().filter(({ status }) => status.state === "ready"))
    expect(
      listed.filter(({ nodeId }) => nodeId === id),
      `the copies of ${id}`,
    ).toHaveLength(Object.keys(description!.Volumes!).length);
}

test("each copy is listed once, the cache is never stale, and the loops come to rest", async () => {
  const step = fc.tuple(
    fc.constantFrom("service", "service", ...Object.keys(STEPS)),
    fc.nat(2),
    fc.nat(MODES.length - 1),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 12, size: "max" }), async (steps) => {
      const cluster = await VolumeWorld.start({}, {}, {});
      const { store, view } = cluster.world;
      for (const [count, [name, at, choice]] of steps.entries()) {
        const { id: nodeId } = view.nodes()[at]!;
        await STEPS[name]!({ cluster, node: nodeId, choice, id: `x${count}` });
        checkRecords(view);
        await cluster.settle();
        const { sequence } = view;
        await cluster.settle();
        expect(view.sequence).toBe(sequence);
        const undone = store.update((tx) => {
          checkRecords(tx.view);
          tx.apply({ kind: "remove-node", nodeId: view.nodes()[at]!.id });
          checkRecords(tx.view);
          throw new Error("undone");
        });
        await expect(undone).rejects.toThrow("undone");
      }
    }),
    { numRuns: byTier({ gate: 10, release: 100 }) },
  );
});
