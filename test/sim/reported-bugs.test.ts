/** A bug that the product catches and survives is a violation in every simulation. */
import { afterEach, expect, test, vi } from "vitest";

import { Orchestrator } from "../../manager/orchestration/orchestrator/orchestrator.js";
import { type CompactionSettings, Compactor } from "../../manager/raft/snapshots/compactor.js";
import { AssertionError } from "../../shared/errors/assert.js";
import { simulationOf } from "./cluster/fault-scenarios.js";
import { runSimulation } from "./cluster/run-simulation.js";
import { planOf as raftPlanOf } from "./raft/plan.js";
import { runPlan as runRaftPlan } from "./raft/run-seed.js";
import { SimulatedEngine } from "./simulated-engine.js";
import { planOf } from "./whole/plan.js";
import { runPlan } from "./whole/run.js";

function fail(): never {
  throw new AssertionError("injected");
}

/** Each fails once, so the retry succeeds and no other check has anything to find. */
const PLANT = {
  orchestrator: () =>
    vi.spyOn(Orchestrator.prototype, "reconcileWithin").mockImplementationOnce(fail),
  "task runner": () => vi.spyOn(SimulatedEngine.prototype, "prepare").mockImplementationOnce(fail),
  compactor: () =>
    vi.spyOn(Compactor.prototype, "compact").mockRejectedValueOnce(new AssertionError("injected")),
};

/** The first plan with real Raft that takes snapshots often. */
function withSnapshots<Plan>(
  plans: (seed: number) => Plan,
  settingsOf: (plan: Plan) => { readonly compaction: CompactionSettings } | undefined,
): Plan {
  for (let seed = 1; ; seed++) {
    const plan = plans(seed);
    if ((settingsOf(plan)?.compaction.snapshotInterval ?? Infinity) <= 20) return plan;
  }
}

afterEach(() => {
  vi.restoreAllMocks();
});

test("in the compactor of a Raft group", async () => {
  PLANT.compactor();
  const { violation } = await runRaftPlan(withSnapshots(raftPlanOf, (plan) => plan.settings));
  expect(violation?.detail).toContain("AssertionError: injected");
});

test.each(["orchestrator", "task runner", "compactor"] as const)(
  "in the %s of a whole cluster",
  async (part) => {
    PLANT[part]();
    const { violation } = await runPlan(withSnapshots(planOf, (plan) => plan.consensus));
    expect(violation?.detail).toContain("AssertionError: injected");
  },
);

test("in the orchestrator, in the simulation of agents", async () => {
  PLANT.orchestrator();
  const { violations } = await runSimulation(simulationOf("harmless", 0));
  expect(violations).toEqual([expect.stringContaining("AssertionError: injected")]);
});
