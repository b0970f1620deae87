/** Nodes that leave or are removed: their reported state, and what happens to their tasks. */
import { rm } from "node:fs/promises";
import { join as pathOf } from "node:path";

import { afterEach, beforeAll, beforeEach, expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { expectNodes, expectSleepingTasks, join, swarmOf } from "../../e2e/nodes.js";
import { separate, useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands } from "../../e2e/task-processes.js";

const CREATE = ["service", "create", "--detach", "--name", "web", "--stop-grace-period", "1s"];

const start = useDaemons();
let manager: SkepdProcess;
let worker: SkepdProcess;

beforeAll(async () => {
  [manager, worker] = await Promise.all([start("host-a"), start("host-b")]);
  await manager.init();
});

beforeEach(async () => {
  await join(worker, manager);
  await expectNodes(manager, ["Leader host-a Ready", "host-b Ready"]);
});

afterEach(() => separate(manager, worker));

test("a worker that leaves stops its tasks, is down without a timeout, and can be removed", async () => {
  await manager.skep.output([...CREATE, "--replicas", "4", "none", "sleep", "10000"]);
  await expectSleepingTasks(worker, 2);
  const { NodeID: id } = await swarmOf(worker);

  expect((await manager.docker.run(["node", "rm", "host-b"])).stderr.trim()).toBe(
    `Error response from daemon: rpc error: code = FailedPrecondition desc = node ${id} is not down and can't be removed`,
  );
  expect(await worker.docker.output(["swarm", "leave"])).toBe("Node left the swarm.");
  expect(await taskCommands(worker.dataDir)).toEqual([]);
  await expectNodes(manager, ["Leader host-a Ready", "host-b Down"]);
  const status = ["node", "inspect", "--format", "{{.Status.State}} {{.Status.Message}}", "host-b"];
  expect(await manager.docker.output(status)).toBe("down the node left the cluster");
  await expectSleepingTasks(manager, 4);
  expect((await swarmOf(worker)).LocalNodeState).toBe("inactive");
  expect((await worker.docker.run(["swarm", "leave"])).stderr.trim()).toBe(
    "Error response from daemon: This node is not part of a swarm",
  );

  // `node rm` processes all arguments, with one error for each failure.
  const { code, stdout, stderr } = await manager.docker.run([
    ...["node", "rm", "nope", "host-b", "host-a"],
  ]);
  expect({ code, stdout }).toEqual({ code: 1, stdout: "host-b\n" });
  expect(stderr.trim().split("\n")).toEqual([
    "Error response from daemon: node nope not found",
    expect.stringMatching(/node \w{25} is a cluster manager and is a member of the raft cluster/),
  ]);
  await expectNodes(manager, ["Leader host-a Ready"]);
});

test("a forcibly removed node stops its tasks, reports the removal, and can join again", async () => {
  await manager.skep.output([...CREATE, "--replicas", "4", "none", "sleep", "10000"]);
  await expectSleepingTasks(worker, 2);
  const { NodeID: id } = await swarmOf(worker);
  expect(await manager.docker.output(["node", "rm", "--force", id])).toBe(id);
  await expectSleepingTasks(worker, 0);
  await expectSleepingTasks(manager, 4);
  const removed = { LocalNodeState: "error", NodeID: id, RemoteManagers: null };
  await eventuallyPasses(async () => {
    expect(await swarmOf(worker)).toMatchObject({
      ...removed,
      Error: expect.stringContaining(
        "this node was removed from the swarm and its tasks were stopped",
      ) as string,
    });
  });
  expect(await worker.docker.output(["info"])).toMatch(
    / Swarm: error\n {2}NodeID: \w{25}\n {2}Error: this node was removed/,
  );
  await worker.killAndStart();
  expect(await swarmOf(worker)).toMatchObject(removed);

  await join(worker, manager);
  const { NodeID: newId, ...swarm } = await swarmOf(worker);
  expect(swarm).toMatchObject({ LocalNodeState: "active", Error: "" });
  expect(newId).not.toBe(id);
  await expectNodes(manager, ["Leader host-a Ready", "host-b Ready"]);
});

test("a node that the managers do not know reports this and keeps its tasks", async () => {
  await manager.skep.output([...CREATE, "--replicas", "2", "none", "sleep", "10000"]);
  await expectSleepingTasks(worker, 1);
  await worker.kill();
  // Deletes the agent's assignments and fence.
  await rm(pathOf(worker.dataDir, "worker"), { recursive: true });
  await manager.skep.output(["node", "rm", "--force", "host-b"]);
  await worker.start();
  await eventuallyPasses(async () => {
    expect(await swarmOf(worker)).toMatchObject({
      LocalNodeState: "error",
      Error: expect.stringMatching(
        /^the managers do not know this node: .* its tasks keep running/,
      ) as string,
    });
  });
  expect(await taskCommands(worker.dataDir)).toHaveLength(1);
  expect(await worker.docker.output(["swarm", "leave"])).toBe("Node left the swarm.");
  expect(await taskCommands(worker.dataDir)).toEqual([]);
});

test("a node that was removed while it was down stops its tasks on its return; leaving clears the error", async () => {
  await manager.skep.output([...CREATE, "--replicas", "2", "none", "sleep", "10000"]);
  await expectSleepingTasks(worker, 1);
  await worker.kill();
  await manager.skep.output(["node", "rm", "--force", "host-b"]);
  await expectSleepingTasks(manager, 2);
  expect(await taskCommands(worker.dataDir)).toHaveLength(1); // skepd is not running
  await worker.start();
  await expectSleepingTasks(worker, 0);
  await eventuallyPasses(async () => {
    expect(await swarmOf(worker)).toMatchObject({ LocalNodeState: "error", RemoteManagers: null });
  });
  expect(await worker.docker.output(["swarm", "leave"])).toBe("Node left the swarm.");
  expect(await swarmOf(worker)).toMatchObject({
    LocalNodeState: "inactive",
    NodeID: "",
    Error: "",
  });
  await worker.killAndStart();
  expect((await swarmOf(worker)).LocalNodeState).toBe("inactive");
});
