/**
 * The leader of three managers is suspended for two seconds: long enough for an election, too short
 * for a node to be marked down. No task is replaced, under either leader.
 */
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { managerAddress, nodesOf } from "../../e2e/nodes.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands, type TaskProcess } from "../../e2e/task-processes.js";

const REPLICAS = 6;
const STALL_MS = 2_000;
/** Each one hits the current leader. */
const STALLS = 3;
/** A node wrongly marked down would show within this time. */
const OBSERVATION_MS = 5_000;

test("a leader suspended for two seconds causes no task replacement", async () => {
  await using a = await SkepdProcess.init({ engine: "process", hostname: "host-a" });
  await using b = await SkepdProcess.start({ engine: "process", hostname: "host-b" });
  await using c = await SkepdProcess.start({ engine: "process", hostname: "host-c" });
  const managers = { "host-a": a, "host-b": b, "host-c": c };
  const token = await a.skep.output(["swarm", "join-token", "--quiet", "manager"]);
  for (const other of [b, c]) {
    await other.skep.output(["swarm", "join", "--token", token, await managerAddress(a)]);
  }
  const create = ["service", "create", "--detach", "--name", "web", "--restart-delay", "0s"];
  await a.skep.output([...create, "--replicas", String(REPLICAS), "none", "sleep", "10000"]);
  const tasks = async (): Promise<TaskProcess[]> =>
    (await Promise.all([a, b, c].map((skepd) => taskCommands(skepd.dataDir)))).flat();
  const allHealthy = async (): Promise<void> => {
    const roles = (await nodesOf(a)).map((line) => line.replace(/host-\w/, "host"));
    expect(roles).toEqual(["Leader host Ready", "Reachable host Ready", "Reachable host Ready"]);
    expect(await tasks()).toHaveLength(REPLICAS);
  };
  await eventuallyPasses(allHealthy);
  const before = await tasks();
  for (let stall = 0; stall < STALLS; stall++) {
    const leader = /Leader (host-\w)/.exec((await nodesOf(a)).join("\n"))?.[1];
    const leaderProcess = managers[leader as keyof typeof managers];
    leaderProcess.signal("SIGSTOP");
    await sleep(STALL_MS);
    leaderProcess.signal("SIGCONT");
    await eventuallyPasses(allHealthy);
  }
  await sleep(OBSERVATION_MS);
  expect(await tasks()).toEqual(before);
  const states = [a, b, c].flatMap((skepd) => skepd.logged("a node's state changed"));
  expect(states).not.toContainEqual(expect.objectContaining({ state: "down" }));
});
