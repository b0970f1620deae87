/** What holds for the records after any sequence of disks and tasks. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import type { Volume } from "../../../../../shared/records/volume.js";
import type { Disk } from "../../../../../test/scenarios/volume-world.js";
import { byTier } from "../../../../../test/setup/tier.js";
import { buildSketch, type VolumeSketch } from "../../../../../test/setup/volume-sketch.js";
import type { StoreView } from "../../../../store/core/view.js";
import type { VolumeInput } from "./draft.js";
import { reconcileVolumes } from "./reconcile-volumes.js";

/** Each node has one of two copies, so that copies stay, go and return. */
const copy = fc.record({
  number: fc.nat(1),
  slot: fc.constantFrom("", "db.1", "db.2"),
  restoredMs: fc.constantFrom(0, 0, 1_000, 2_000),
});
const node = fc.record({
  state: fc.constantFrom("ready", "ready", "down", "removed"),
  hasCopy: fc.boolean(),
});
const task = fc.record({ node: fc.nat(3), endedAtMs: fc.constantFrom(undefined, 5, 6) });
const moment = fc.record({
  nodes: fc.array(fc.record({ node, copy }), { minLength: 4, maxLength: 4 }),
  tasks: fc.array(task, { maxLength: 3 }),
  replicas: fc.constantFrom(1, 3),
  stays: fc.constantFrom("true", "true", "false"),
});
type Moment = typeof moment extends fc.Arbitrary<infer Value> ? Value : never;

function sketchOf({ nodes, replicas, stays, tasks }: Moment): VolumeSketch {
  const disks: Record<string, Disk> = {};
  const down: string[] = [];
  for (const [index, { copy, node }] of nodes.entries()) {
    if (node.state === "removed") continue;
    if (node.state === "down") down.push(`n${index}`);
    const { number, restoredMs, slot } = copy;
    // The labels of a copy never change, so they are part of its id.
    const id = `${index}-${number}-${slot}-${restoredMs}`;
    const data = { id, slot, ...(restoredMs > 0 && { restoredMs }) };
    disks[`n${index}`] = node.hasCopy ? { data } : {};
  }
  return {
    nodes: disks,
    down,
    replicas,
    labels: { "skep.volumes.stay": stays },
    tasks: tasks
      .map(({ endedAtMs, node }, index) => ({ slot: index + 1, node: `n${node}`, endedAtMs }))
      .filter(({ node }) => node in disks),
  };
}

type Check = (volumes: readonly Volume[], view: StoreView, input: VolumeInput) => void;

async function forAllHistories(check: Check): Promise<void> {
  const property = fc.property(fc.array(moment, { maxLength: 4 }), async (moments) => {
    let stored: readonly Volume[] = [];
    for (const sketch of moments.map(sketchOf)) {
      const { input, view } = await buildSketch({ ...sketch, stored });
      stored = reconcileVolumes(view, input);
      check(stored, view, input);
    }
  });
  await fc.assert(property, { numRuns: byTier({ gate: 50, release: 500 }) });
}

test("twice is once", () =>
  forAllHistories((volumes, view, input) => {
    expect(reconcileVolumes(view, { ...input, stored: volumes })).toEqual(volumes);
  }));

test("no copy is dropped, unless its node reports that it is gone", () =>
  forAllHistories((volumes, view, { reports, stored }) => {
    const onRemovedNodes = stored
      .flatMap(({ copies }) => copies)
      .filter(({ nodeId }) => view.node(nodeId) === undefined);
    const expected = [...reports, ...onRemovedNodes].map(({ id }) => id);
    const recorded = volumes
      .flatMap(({ copies }) => copies)
      .filter(({ role }) => role !== "scratch");
    expect(recorded.map(({ id }) => id).sort()).toEqual(expected.sort());
  }));

test("a volume has at most one current copy, and a slot at most one volume", () =>
  forAllHistories((volumes) => {
    for (const { copies } of volumes)
      expect(copies.filter(({ role }) => role === "current").length).toBeLessThan(2);
    const slots = volumes.flatMap((volume) => volume.slots);
    expect(slots).toEqual([...new Set(slots)]);
  }));
