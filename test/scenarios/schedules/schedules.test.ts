/** The runs of scheduled jobs, with the loops of a leader and simulated hosts. */
import { expect, onTestFinished, test } from "vitest";

import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { NodeState } from "../../../shared/model/node.js";
import { runCommand } from "../commands.js";
import { jobSpec } from "../service-options.js";
import { World } from "../world.js";

const MINUTELY = { "skep.schedule": "* * * * *" };
const CRONJOB = { "swarm.cronjob.enable": "true", "swarm.cronjob.schedule": "0 * * * * *" };

/** The service is named `job`. @returns the world ten seconds after that many minutes */
async function after(minutes: number, Image: string, Labels: object, more: ServiceSpec = {}) {
  const world = await World.start("schedules");
  onTestFinished(() => world.stop());
  await runCommand(world, "nodes 2");
  await world.createService({ ...jobSpec("job", Image, { ...Labels }), ...more });
  await world.wait(minutes * MINUTE_MS + 10 * SECOND_MS);
  return world;
}

/** Each run with the states of its tasks. */
function runs(world: World): string[] {
  const { id, schedule } = world.service("job");
  return (schedule?.runs ?? []).map(({ message, number, state }) => {
    const tasks = world.view.tasksOfService(id).filter(({ run }) => run === number);
    const states = tasks.map(({ status }) => status.state).sort();
    return `${number} ${state} [${states.join(" ")}] ${message.replace(/ on n\d$/, "")}`.trim();
  });
}

function relabel(world: World, labels: Record<string, string>): Promise<void> {
  return world.updateService("job", (spec) => ({ ...spec, Labels: { ...spec.Labels, ...labels } }));
}

async function setState(world: World, id: string, state: NodeState): Promise<void> {
  const node = world.node(id);
  if (state === "ready") world.hosts.reconnect(node.id);
  else world.hosts.disconnect(node.id);
  await world.change({ kind: "observe-node", nodeId: node.id, status: { ...node.status, state } });
  await world.wait(5 * SECOND_MS);
}

test.each([
  ["skip", ["1 running [running]", "2 skipped [] run 1 is still running"]],
  ["replace", ["1 failed [shutdown] replaced by run 2", "2 running [running]"]],
  ["allow", ["1 running [running]", "2 running [running]"]],
])("the overlap %s", async (overlap, expected) => {
  const world = await after(2, "endless", { ...MINUTELY, "skep.schedule.overlap": overlap });
  expect(runs(world)).toEqual(expected);
});

test("a run that replaces another starts once that has stopped", async () => {
  const world = await after(1, "endless", { ...MINUTELY, "skep.schedule.overlap": "replace" });
  await world.wait(MINUTE_MS);
  const [first, second] = world.view.tasks().toSorted((a, b) => a.createdAtMs - b.createdAtMs);
  expect(second?.ranAtMs).toBeGreaterThan(first?.status.atMs ?? Infinity);
});

test("runs that hang are limited, and so is the list of those that were skipped", async () => {
  const world = await after(20, "endless", { ...MINUTELY, "skep.schedule.overlap": "allow" });
  expect(runs(world).slice(9)).toEqual([
    "10 running [running]",
    ...[18, 19, 20].map((number) => `${number} skipped [] 10 runs are still running`),
  ]);
});

test("a timeout stops a run, also after an election", async () => {
  const world = await after(1, "endless", { ...MINUTELY, "skep.schedule.timeout": "30s" });
  await world.changeLeader();
  await world.wait(19 * SECOND_MS);
  expect(runs(world)).toEqual(["1 running [running]"]);
  await world.wait(2 * SECOND_MS);
  expect(runs(world)).toEqual(["1 failed [shutdown] timed out after 30s"]);
});

test("each run has the attempts of the restart policy", async () => {
  const RestartPolicy = { MaxAttempts: 1, Delay: 1e9 };
  const TaskTemplate = { ContainerSpec: { Image: "crash" }, RestartPolicy };
  expect(runs(await after(2, "", MINUTELY, { TaskTemplate }))).toEqual(
    [1, 2].map((number) => `${number} failed [failed failed] task: non-zero exit (1)`),
  );
});

test("an update starts no run, and a running one keeps its revision for all completions", async () => {
  const Mode = { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 12 } };
  const world = await after(1, "once", MINUTELY, { Mode });
  await world.updateService("job", () => ({ ...jobSpec("job", "crash", MINUTELY), Mode }));
  await world.wait(20 * SECOND_MS);
  expect(runs(world)).toEqual([`1 completed [${Array(12).fill("complete").join(" ")}]`]);
  await world.wait(MINUTE_MS - SECOND_MS);
  expect(runs(world)[1]).toMatch(/^2 failed \[failed/);
});

test("times are not made up for after a suspension, or after a change of the expression", async () => {
  const world = await after(0, "once", MINUTELY);
  await relabel(world, { "skep.schedule.suspended": "true" });
  await world.wait(5 * MINUTE_MS);
  await relabel(world, { "skep.schedule.suspended": "false" });
  await world.wait(SECOND_MS);
  await relabel(world, { "skep.schedule": "3,7 * * * *" });
  await world.wait(MINUTE_MS);
  expect(runs(world)).toEqual([]);
  await world.wait(MINUTE_MS);
  expect(runs(world)).toEqual(["1 completed [complete]"]);
});

test("a run fails if its node is lost and it must not be restarted", async () => {
  const world = await after(1, "endless", MINUTELY);
  const { nodeId = "" } = world.taskAt("job.1");
  await setState(world, nodeId, "down");
  await world.wait(MINUTE_MS);
  expect(runs(world)).toEqual([`1 failed [running] ${nodeId} is down`, "2 running [running]"]);
});

test("a global run waits for a node that reconnects, but not for one that is down", async () => {
  const world = await after(0, "once", MINUTELY, { Mode: { GlobalJob: {} } });
  await setState(world, "n2", "disconnected");
  await world.wait(MINUTE_MS);
  expect(runs(world)).toEqual(["1 running [complete]"]);
  await setState(world, "n2", "ready");
  await setState(world, "n2", "down");
  await world.wait(MINUTE_MS);
  await setState(world, "n1", "down");
  await world.wait(MINUTE_MS - 10 * SECOND_MS);
  expect(runs(world)).toEqual([
    "1 completed [complete complete]",
    "2 completed [complete]",
    "3 failed [] no node is eligible",
  ]);
});

test.each([
  [{ Replicated: { Replicas: 0 } }, {}, "complete"],
  [{ Replicated: { Replicas: 0 } }, { "swarm.cronjob.replicas": "2" }, "complete complete"],
  [{ Global: {} }, {}, "complete complete"],
])("the labels of swarm-cronjob with the mode %j and %j", async (Mode, labels, states) => {
  const world = await after(2, "once", { ...CRONJOB, ...labels }, { Mode });
  expect(runs(world)).toEqual([`1 completed [${states}]`, `2 completed [${states}]`]);
});

test("as with swarm-cronjob, a run replaces another, and a disabled service has none", async () => {
  const world = await after(2, "endless", CRONJOB, { Mode: { Replicated: { Replicas: 0 } } });
  await relabel(world, { "swarm.cronjob.skip-running": "true" });
  await world.wait(MINUTE_MS);
  expect(runs(world).map((run) => run.split(" ")[1])).toEqual(["failed", "running", "skipped"]);
  await relabel(world, { "swarm.cronjob.enable": "false" });
  await world.wait(2 * MINUTE_MS);
  expect([world.service("job").schedule, world.view.tasks()]).toEqual([undefined, []]);
});
