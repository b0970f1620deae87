/** What holds for the standbys of a cluster after any sequence of failures and changes. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { chooseStandby } from "../../manager/features/volumes/operations/core/standbys/choose-standby.js";
import { allSets } from "../../manager/scheduling/volumes/core/lookup/standby-sets.js";
import type { NodeId } from "../../shared/model/ids.js";
import { isDown } from "../../shared/model/node.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { N1 } from "../backups/operation-world.js";
import { byTier } from "../setup/tier.js";
import { asking, RecordsWorld } from "./records-world.js";

const KEYS = ["a", "b"];
const node = fc.constantFrom("n2", "n3", "n4");
const event = fc.oneof(
  fc.record({ node, state: fc.constantFrom("down", "ready", "shuts down") }),
  fc.record({ node, availability: fc.constantFrom("active", "drain") }),
  fc.record({ node, pool: fc.constantFrom({}, { Room: "low" as const }, { Error: "broken" }) }),
  fc.record({ key: fc.constantFrom(...KEYS), isAsked: fc.boolean(), isInStack: fc.boolean() }),
  fc.record({ seconds: fc.constantFrom(30, 400) }),
);
type Event = typeof event extends fc.Arbitrary<infer Value> ? Value : never;

async function apply(site: RecordsWorld, happened: Event): Promise<void> {
  if ("state" in happened) await site.setState(happened.node, happened.state);
  else if ("pool" in happened) await site.describe(happened.node, { Pool: happened.pool });
  else if ("seconds" in happened) await site.world.pass(happened.seconds);
  else if ("availability" in happened)
    await site.world.setAvailability(happened.node as NodeId, happened.availability);
  else {
    const { isAsked, isInStack, key } = happened;
    const labels = { ...(isAsked && asking(key)), ...(isInStack && { [STACK_LABEL]: "shop" }) };
    await site.label(key === "a" ? "db" : "web", labels);
  }
}

/** All waits end, and all transfers arrive. */
async function settle(site: RecordsWorld): Promise<void> {
  for (let pass = 0; pass < 4; pass++) {
    await site.world.pass(400);
    for (const key of KEYS) {
      const { nextNodeId, node } = site.volume(key).standby ?? {};
      for (const id of [node?.id, nextNodeId]) if (id !== undefined) await site.receive(id, key);
    }
  }
}

async function forAllHistories(
  check: (site: RecordsWorld, events: readonly Event[]) => Promise<void>,
): Promise<void> {
  const property = fc.property(fc.array(event, { maxLength: 8 }), async (events) => {
    const site = await RecordsWorld.startWithStandby();
    await site.addService("web", ["b"], asking("b"));
    await check(site, events);
  });
  await fc.assert(property, {
    numRuns: byTier({ gate: 5, release: 40 }),
  });
}

test(
  "twice is once: each set comes to rest with one standby, if a node fits",
  { timeout: 600_000 },
  () =>
    forAllHistories(async (site, events) => {
      for (const happened of events) await apply(site, happened);
      await settle(site);
      const { sequence } = site.world.view;
      site.world.elect();
      await site.world.pass(1_000);
      const { view } = site.world;
      expect(view.sequence).toBe(sequence);
      for (const set of allSets(view)) {
        const [first, ...others] = set.map(({ key }) => site.standby(key));
        for (const other of others) expect(other).toBe(first);
        if (first === "wanted") expect(chooseStandby(view, set)).toBeUndefined();
        else
          expect([first, isDown(view.node(first as NodeId))]).toEqual([
            expect.stringMatching(/^n\d$/),
            false,
          ]);
      }
    }),
);

test(
  "no standby changes, and no snapshot goes, while the primary is down",
  { timeout: 600_000 },
  () =>
    forAllHistories(async (site, events) => {
      // A paused primary is not recovered.
      await site.world.setAvailability(N1, "pause");
      await site.setState("n1", "down");
      const nodes = () => KEYS.map((key) => site.volume(key).standby?.node);
      const before = nodes();
      for (const happened of events) await apply(site, happened);
      await site.world.pass(1_000);
      expect([nodes(), site.drops]).toEqual([before, []]);
    }),
);
