/** Addresses of nodes, and reconnection after an address change. */
import { afterEach, beforeAll, expect, test } from "vitest";

import { eventuallyPasses } from "../../e2e/eventually.js";
import {
  expectAddress,
  expectNodes,
  expectSleepingTasks,
  join,
  managerAddress,
  swarmOf,
} from "../../e2e/nodes.js";
import { separate, useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";
import { taskCommands } from "../../e2e/task-processes.js";

const BOTH_READY = ["Leader host-a Ready", "host-b Ready"];

const start = useDaemons();
let manager: SkepdProcess;
let worker: SkepdProcess;

beforeAll(async () => {
  [manager, worker] = await Promise.all([
    start("host-a", "--listen-addr", "127.0.0.2:0"),
    start("host-b"),
  ]);
  await manager.init();
});

afterEach(() => separate(manager, worker));

/** Waits until the manager has noticed, so that a later `Ready` proves a new session. */
async function stopWorker(): Promise<void> {
  await worker.kill("SIGTERM");
  await expectNodes(manager, ["Leader host-a Ready", "host-b Disconnected"]);
}

test("a node is listed with its advertised address, and `info` shows the local state", async () => {
  const address = await managerAddress(manager);
  expect(address).toMatch(/^127\.0\.0\.2:\d+$/);
  const where = ["--advertise-addr", "127.0.0.7", "--data-path-addr", "127.0.0.8"];
  await join(worker, manager, ...where, "--availability", "drain");

  await expectNodes(manager, BOTH_READY);
  await expectAddress(manager, "host-a", "127.0.0.2");
  await expectAddress(manager, "host-b", "127.0.0.7");
  const pretty = await manager.docker.output(["node", "inspect", "--pretty", "host-b"]);
  expect(pretty).toMatch(/^ State:\s+Ready$/m);
  expect(pretty).toMatch(/^ Availability:\s+Drain$/m);
  expect(pretty).toMatch(/^ Address:\s+127\.0\.0\.7$/m);
  const info = await worker.docker.output(["info"]);
  expect(info).toContain(
    [
      " Swarm: active",
      `  NodeID: ${(await swarmOf(worker)).NodeID}`,
      "  Is Manager: false",
      "  Node Address: 127.0.0.7",
      "  Manager Addresses:",
      `   ${address}`,
      "",
    ].join("\n"),
  );
  const own = await manager.docker.output(["info"]);
  expect(own).toMatch(
    /^ {2}Is Manager: true\n {2}ClusterID: \w{25}\n {2}Managers: 1\n {2}Nodes: 2$/m,
  );
  expect(own).toMatch(
    /^ {2}Node Address: 127\.0\.0\.2\n {2}Manager Addresses:\n {3}127\.0\.0\.2:\d+$/m,
  );
});

test("a worker is listed with its new address after a change; without --advertise-addr, its address is detected", async () => {
  await join(worker, manager);
  const seen = (await swarmOf(worker)).NodeAddr;
  expect(seen).toMatch(/^127\.0\.0\.\d$/);
  await expectAddress(manager, "host-b", seen);
  const { NodeID: id } = await swarmOf(worker);
  await worker.restartWith(["--advertise-addr", "127.0.0.9"]);
  await expectAddress(manager, "host-b", "127.0.0.9");
  expect(await swarmOf(worker)).toMatchObject({ NodeID: id, NodeAddr: "127.0.0.9" });
  await expectNodes(manager, BOTH_READY);
});

test("workers find a moved manager with --manager-addr, and persist its address", async () => {
  await join(worker, manager);
  await expectNodes(manager, BOTH_READY);
  const create = ["service", "create", "--detach", "--name", "web", "--replicas", "2"];
  await manager.skep.output([...create, "none", "sleep", "10000"]);
  const tasks = await expectSleepingTasks(worker, 1);

  await stopWorker();
  await manager.restartWith(["--listen-addr", "127.0.0.3:0"]);
  await eventuallyPasses(async () => {
    expect(await managerAddress(manager)).toMatch(/^127\.0\.0\.3:\d+$/);
  });
  const address = await managerAddress(manager);
  await expectAddress(manager, "host-a", "127.0.0.3");
  await worker.restartWith(["--manager-addr", address]);
  await expectNodes(manager, BOTH_READY);
  await eventuallyPasses(async () => {
    expect((await swarmOf(worker)).RemoteManagers).toMatchObject([{ Addr: address }]);
  });
  await stopWorker();
  await worker.restartWith([]);
  await expectNodes(manager, BOTH_READY);
  expect(await taskCommands(worker.dataDir)).toEqual(tasks);

  // A restart with the same flags keeps the port, or the worker could not return.
  await stopWorker();
  await manager.restartWith(["--listen-addr", "127.0.0.3:0"]);
  await worker.start();
  await expectNodes(manager, BOTH_READY);
  expect(await managerAddress(manager)).toBe(address);
});
