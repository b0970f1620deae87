/** Several daemons: exclusive data folders, join tokens, and an unresponsive worker. */
import { afterEach, beforeAll, expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import { RELAXED_NODE_FLAGS } from "../../e2e/failure-detection.js";
import {
  expectNodes,
  expectSleepingTasks,
  join,
  joinToken,
  managerAddress,
  nodesOf,
} from "../../e2e/nodes.js";
import { separate, useDaemons } from "../../e2e/shared-daemons.js";
import { runSkepd, type SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands, taskProcesses } from "../../e2e/task-processes.js";
import { expectLatency } from "../../setup/tier.js";

/** Time limit for stopping surplus tasks after a host has returned. */
const SURPLUS_LIMIT_MS = 10_000;

const BOTH_READY = ["Leader host-a Ready", "host-b Ready"];

const start = useDaemons();
let manager: SkepdProcess;
let worker: SkepdProcess;

beforeAll(async () => {
  [manager, worker] = await Promise.all([start("host-a"), start("host-b")]);
  await manager.init();
  await expectNodes(manager, ["Leader host-a Ready"]);
});

afterEach(() => separate(manager, worker));

test("a second skepd cannot use the data folder or socket of the first", async () => {
  const elsewhere = `${manager.socketPath}.second`;
  const flags = ["--engine", "process", "--networks", "off", "--listen-addr", "127.0.0.1:0"];
  const folder = await runSkepd(["--data-dir", manager.dataDir, "--socket", elsewhere, ...flags]);
  expect(folder.code).toBe(1);
  expect(folder.stderr.split("\n")).toContain(
    `skepd: another skepd (process ${manager.pid}) uses ${manager.dataDir}: stop it, or use another directory with --data-dir`,
  );
  const data = `${manager.dataDir}.second`;
  const socket = await runSkepd(["--data-dir", data, "--socket", manager.socketPath, ...flags]);
  expect(socket.code).toBe(1);
  expect(socket.stderr).toMatch(new RegExp(`^skepd: .*${manager.socketPath}`, "m"));
  // The first is not affected.
  expect(await nodesOf(manager)).toEqual(["Leader host-a Ready"]);
});

test("a worker joins with the current token only, and is ready at once", async () => {
  const address = await managerAddress(manager);
  const oldToken = await joinToken(manager);
  const token = await manager.skep.output(["swarm", "join-token", "--quiet", "--rotate", "worker"]);
  expect(token).not.toBe(oldToken);
  const joinWith = (secret: string): ReturnType<typeof worker.skep.run> =>
    worker.skep.run(["swarm", "join", "--token", secret, address]);

  const [prefix, version, , secret] = token.split("-");
  const foreignRoot = [prefix, version, "0".repeat(50), secret].join("-");
  for (const [bad, message] of [
    ["SWMTKN-nonsense", /invalid join token/],
    [oldToken, /join token/],
    [`${token.slice(0, -25)}${"0".repeat(25)}`, /join token/],
    [foreignRoot, /join token|digest|root/],
  ] as const) {
    const { code, stdout, stderr } = await joinWith(bad);
    expect({ code, stdout, stderr }, bad).toEqual({
      code: 1,
      stdout: "",
      stderr: expect.stringMatching(message),
    });
    expect(stderr.trim().split("\n"), bad).toHaveLength(1);
  }
  expect(await nodesOf(manager)).toEqual(["Leader host-a Ready"]);

  expect((await joinWith(token)).stdout).toBe("This node joined a swarm as a worker.\n");
  expect(await nodesOf(manager)).toEqual(BOTH_READY);
  expect((await joinWith(token)).stderr).toMatch(/already part of a swarm/);
  expect((await worker.skep.run(["node", "ls"])).stderr).toMatch(/Worker nodes can't be used/);
});

test("tasks of an unresponsive worker are replaced, and the surplus is stopped when it responds again", async () => {
  await join(worker, manager);
  await expectNodes(manager, BOTH_READY);
  const create = ["service", "create", "--detach", "--name", "web", "--replicas", "4"];
  const grace = ["--stop-grace-period", "1s"];
  await manager.skep.output([...create, ...grace, "none", "sleep", "10000"]);
  await expectSleepingTasks(manager, 2);
  await expectSleepingTasks(worker, 2);

  worker.signal("SIGSTOP");
  // The default applies only while the worker is suspended.
  await manager.skep.output(["swarm", "update", "--silence-limit=3s"]);
  await expectNodes(manager, ["Leader host-a Ready", "host-b Down"]);
  await manager.skep.output(["swarm", "update", ...RELAXED_NODE_FLAGS]);
  await expectSleepingTasks(manager, 4);
  // The suspended worker cannot receive an order to stop them.
  expect(await taskCommands(worker.dataDir)).toHaveLength(2);

  worker.signal("SIGCONT");
  const resumedMs = performance.now();
  await eventuallyPasses(async () => expect(await taskProcesses(worker.dataDir)).toEqual([]));
  expectLatency(performance.now() - resumedMs, SURPLUS_LIMIT_MS);
  await expectNodes(manager, BOTH_READY);
  expect(await taskCommands(manager.dataDir)).toHaveLength(4);

  // It gets new tasks again.
  await manager.skep.output(["service", "scale", "--detach", "web=8"]);
  await expectSleepingTasks(worker, 4);
  await expectSleepingTasks(manager, 4);
});
