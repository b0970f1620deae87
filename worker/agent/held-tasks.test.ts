/** What an agent does with the tasks of a volume that has a hold. */
import { expect, onTestFinished, test } from "vitest";

import type { Task } from "../../shared/model/task.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { sampleTask } from "../../test/samples/objects.js";
import { testLogger as logger } from "../../test/setup/bug-watch.js";
import { SimulatedEngine } from "../../test/sim/simulated-engine.js";
import { VolumeHolds } from "../volumes/volume-holds.js";
import type { AgentStorage } from "./agent-storage.js";
import { AssignmentHandler } from "./assignment-handler.js";
import { RunnerSet } from "./runner-set.js";
import { StatusReporter } from "./status-reporter.js";

const LIMIT_MS = 120_000;
const SETTLE_MS = 15_000;
const HOLD = { kind: "hold", holdId: "h", names: ["data-1-host"], limitMs: LIMIT_MS } as const;
const SEAL = { ...HOLD, limitMs: "sealed" } as const;
const OLD = sampleTask({ id: "old", node: "n", state: "assigned" });
const STOPPED: Task = { ...OLD, version: 3, desired: "shutdown" };
const NEXT: Task = {
  ...sampleTask({ id: "next", node: "n", state: "assigned", desired: "ready", version: 2 }),
  holdId: "h",
};
const MOUNT = {
  Type: "volume",
  Source: "data-{{.Task.Slot}}-{{.Node.Hostname}}",
  Target: "/data",
} as const;
const TEMPLATE = {
  serviceId: OLD.serviceId,
  revision: 1,
  serviceName: "db",
  serviceLabels: {},
  template: { ContainerSpec: { Mounts: [MOUNT] } },
};

function startAgent() {
  const clock = new ManualClock();
  const random = seededRandom("holds");
  const engine = new SimulatedEngine(clock, random, {
    lostAnswersPerMille: 0,
    refusalsPerMille: 0,
  });
  const holds = new VolumeHolds({ clock });
  const reporter = new StatusReporter(() => undefined);
  const host = () => ({ Hostname: "host" });
  const runners = new RunnerSet({ engine, clock, random, logger, holds, host }, reporter);
  const storage = { saveAssignments: () => Promise.resolve() } as unknown as AgentStorage;
  const handler = new AssignmentHandler({
    storage,
    holds,
    logger,
    onNetworksApplied: () => undefined,
  });
  const stop = new AbortController();
  void runners.run(stop.signal);
  onTestFinished(() => stop.abort());
  /** @returns what the engine has done meanwhile */
  const wait = async (ms = SETTLE_MS) => {
    await clock.advance(ms);
    return engine.operations.splice(0).map(({ kind, taskId }) => `${kind} ${taskId}`);
  };
  const assign = async (tasks: Task[], stored: string[] = []) => {
    const fence = { epoch: 0, term: 1, sequence: 1 };
    const set = { fence, sequence: 1, tasks, removed: [], templates: [TEMPLATE], holds: stored };
    await handler.handleAssignments({ kind: "complete", ...set }, { runners, reporter });
    return await wait();
  };
  return { assign, holds, wait };
}

async function startStopped() {
  const agent = startAgent();
  await agent.assign([OLD]);
  agent.holds.hold(HOLD);
  expect(await agent.assign([STOPPED, NEXT], ["h"])).toEqual(["stop old"]);
  return agent;
}

const STARTS = ["prepare next", "start next"];

test("a stopped task starts at the limit without a manager, and the hold cannot go on", async () => {
  const { holds, wait } = await startStopped();
  const signal = holds.signalOf("h");
  holds.hold(HOLD);
  expect(await wait(LIMIT_MS - SETTLE_MS - 1)).toEqual([]);
  expect(await wait()).toEqual(STARTS);
  expect(signal.aborted).toBe(true);
  for (const order of [HOLD, SEAL])
    expect(() => holds.hold(order)).toThrow("reached its time limit");
});

test("it starts at the limit if the manager is lost right after the end of the stop", async () => {
  const { assign, wait } = await startStopped();
  expect(await assign([STOPPED, NEXT])).toEqual([]);
  expect(await wait(LIMIT_MS)).toEqual(STARTS);
});

test("the predecessor ends first, even if its order to stop was lost with the manager", async () => {
  const { assign, holds, wait } = startAgent();
  await assign([OLD]);
  holds.hold(HOLD);
  expect(await assign([OLD, NEXT], ["h"])).toEqual([]);
  expect(await wait(LIMIT_MS)).toEqual(["stop old", ...STARTS]);
});

test("after a seal only a manager starts it", async () => {
  const { assign, holds, wait } = await startStopped();
  holds.hold(SEAL);
  holds.hold(HOLD);
  expect(await wait(2 * LIMIT_MS)).toEqual([]);
  expect(await assign([STOPPED, NEXT])).toEqual([]);
  expect(await assign([STOPPED, { ...NEXT, desired: "running" }])).toEqual(STARTS);
});

test("a restarted agent does not know whether a hold was sealed, and waits for a manager", async () => {
  const { assign, holds, wait } = startAgent();
  expect(await assign([STOPPED, NEXT], ["h"])).toEqual([]);
  for (const order of [HOLD, SEAL]) expect(() => holds.hold(order)).toThrow("restart");
  expect(await wait(2 * LIMIT_MS)).toEqual([]);
  expect(await assign([STOPPED, { ...NEXT, desired: "running" }])).toEqual(STARTS);
});

test("a hold that no leader stores delays only the tasks of its volumes, and for 30 s", async () => {
  const { assign, holds, wait } = startAgent();
  holds.hold(HOLD);
  holds.hold(SEAL);
  const other = sampleTask({ id: "other", slot: 2, node: "n", state: "assigned" });
  expect(await assign([OLD, other])).toEqual(["prepare other", "start other"]);
  expect(await wait(30_000)).toEqual(["prepare old", "start old"]);
});
