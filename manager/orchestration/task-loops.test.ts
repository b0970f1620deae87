/** The tasks of a lost node are replaced in one round through the log. */
import { expect, onTestFinished, test } from "vitest";

import { FEATURES } from "../../node/features.js";
import type { NodeId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { sampleNode, sampleService } from "../../test/samples/objects.js";
import { sampleNetwork } from "../../test/store/samples.js";
import { RecentlyReleased } from "../allocation/core/recently-released.js";
import { runLoops } from "../leader/loops/control-loop.js";
import { createMemoryStore } from "../store/memory-store.js";
import { TaskLoops } from "./task-loops.js";

const LOST = "east1" as NodeId;

/** Two tasks on a network, spread over two zones, and a lost node that is not committed yet. */
async function loseNode(Constraints: string[] = [], lostWithIt = 0) {
  const clock = new ManualClock();
  const { log, store } = createMemoryStore({ clock });
  const recentlyReleased = new RecentlyReleased();
  const context = { store, clock, logger: silentLogger };
  const loops = new TaskLoops({
    ...context,
    features: FEATURES,
    recentlyReleased,
    random: seededRandom("loops"),
  });
  const end = new AbortController();
  onTestFinished(() => end.abort());
  void runLoops(loops.all, context, end.signal);
  const addNodes = (...ids: string[]) =>
    store.update((tx) => {
      for (const id of ids) {
        const labels = { zone: id.slice(0, -1), rack: id.slice(-1) };
        tx.apply({
          kind: "create-node",
          node: sampleNode({ id, labels, networkPlugins: ["overlay"] }),
        });
      }
    });
  await addNodes(LOST, "west1");
  const network = sampleNetwork("front");
  const Preferences = [{ Spread: { SpreadDescriptor: "node.labels.zone" } }];
  const template = {
    Networks: [{ Target: network.id }],
    Placement: { Constraints, MaxReplicas: 1, Preferences },
  };
  await store.update((tx) => {
    tx.apply({ kind: "create-network", network });
    tx.apply({ kind: "create-service", ...sampleService({ replicas: 2, template }) });
  });
  await clock.advance(100);
  await addNodes("west2", "east2");
  await clock.advance(100);
  const known = store.committed.tasks().map(({ id }) => id);
  log.hold();
  const status = { state: "down", message: "", address: "" } as const;
  void store.update((tx) => tx.apply({ kind: "observe-node", nodeId: LOST, status }));
  loops.replaceTasksOf([
    LOST,
    ...Array.from({ length: lostWithIt }, (_, i) => `lost${i}` as NodeId),
  ]);
  const replacements = () => store.committed.tasks().filter(({ id }) => !known.includes(id));
  return { clock, log, store, replacements };
}

const PLACED = [{ nodeId: "east2", status: { state: "assigned" }, addresses: [{}] }];

test("one commit has the replacement, its address, its node in the same zone, and the gateway", async () => {
  const { clock, log, replacements, store } = await loseNode();
  log.commit();
  expect(replacements()).toMatchObject(PLACED);
  expect(store.committed.node("east2" as NodeId)?.gateways).toHaveLength(1);
  await clock.advance(5_000);
  expect(log.waiting).toBe(0);
});

test.each([1, 2, 3, 4])("the loops do the rest if only %i commands are committed", async (kept) => {
  const { clock, log, replacements, store } = await loseNode();
  log.dropWaiting(kept);
  log.release();
  await clock.advance(1_000);
  expect(replacements()).toMatchObject(PLACED);
  expect(store.committed.node("east2" as NodeId)?.gateways).toHaveLength(1);
});

test("a replacement that fits nowhere says why", async () => {
  const { clock, log, replacements } = await loseNode(["node.labels.rack==1"]);
  log.release();
  await clock.advance(100);
  expect(replacements()).toMatchObject([
    { status: { state: "pending", error: expect.stringContaining("no suitable node") } },
  ]);
});

test.each([
  { nodes: 32, inFirstCommit: 1 },
  { nodes: 33, inFirstCommit: 0 },
])(
  "with $nodes lost nodes, the first commit has $inFirstCommit replacements",
  async ({ inFirstCommit, nodes }) => {
    const { clock, log, replacements } = await loseNode([], nodes - 1);
    log.commit();
    expect(replacements()).toHaveLength(inFirstCommit);
    log.release();
    await clock.advance(1_000);
    expect(replacements()).toMatchObject(PLACED);
  },
);
