/** Addresses of nodes, and reconnection after an address change. */
import { expect, test } from "vitest";

import { eventuallyPasses } from "../eventually.js";
import { join, managerAddress, nodesOf, swarmOf } from "../nodes.js";
import { SkepdProcess } from "../skepd-process.js";
import { taskCommands } from "../task-processes.js";

async function addressOf(manager: SkepdProcess, node: string): Promise<string> {
  return await manager.docker.output(["node", "inspect", "--format", "{{.Status.Addr}}", node]);
}

async function startManager(listen: string): Promise<SkepdProcess> {
  const flags = ["--listen-addr", listen];
  return await SkepdProcess.init({ engine: "process", hostname: "host-a", flags });
}

test("a node is listed with its advertised address, and `info` shows the local state", async () => {
  await using manager = await startManager("127.0.0.2:0");
  await using worker = await SkepdProcess.start({ engine: "process", hostname: "host-b" });
  const address = await managerAddress(manager);
  expect(address).toMatch(/^127\.0\.0\.2:\d+$/);
  const where = ["--advertise-addr", "127.0.0.7", "--data-path-addr", "127.0.0.8"];
  await join(worker, manager, ...where, "--availability", "drain");

  expect(await addressOf(manager, "host-a")).toBe("127.0.0.2");
  expect(await addressOf(manager, "host-b")).toBe("127.0.0.7");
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
  await using manager = await startManager("127.0.0.2:0");
  await using worker = await SkepdProcess.start({ engine: "process", hostname: "host-b" });
  await join(worker, manager);
  const seen = (await swarmOf(worker)).NodeAddr;
  expect(seen).toMatch(/^127\.0\.0\.\d$/);
  expect(await addressOf(manager, "host-b")).toBe(seen);
  const { NodeID: id } = await swarmOf(worker);
  await worker.restartWith(["--advertise-addr", "127.0.0.9"]);
  await eventuallyPasses(async () => {
    expect(await addressOf(manager, "host-b")).toBe("127.0.0.9");
  });
  expect(await swarmOf(worker)).toMatchObject({ NodeID: id, NodeAddr: "127.0.0.9" });
  expect(await nodesOf(manager)).toEqual(["Leader host-a Ready", "host-b Ready"]);
});

test("workers find a moved manager with --manager-addr, and persist its address", async () => {
  await using manager = await startManager("127.0.0.2:0");
  await using worker = await SkepdProcess.start({ engine: "process", hostname: "host-b" });
  await join(worker, manager);
  const create = ["service", "create", "--detach", "--name", "web", "--replicas", "2"];
  await manager.skep.output([...create, "none", "sleep", "10000"]);
  await eventuallyPasses(async () => {
    expect(await taskCommands(worker.dataDir)).toHaveLength(1);
  });
  const [task] = await taskCommands(worker.dataDir);

  // A worker that was stopped cleanly has 30 s to come back. A new leader waits for others only
  // 3 s, which is too short for a daemon start on a busy machine.
  await worker.kill("SIGTERM");
  await eventuallyPasses(async () => {
    expect(await nodesOf(manager)).not.toContain("host-b Ready");
  });
  await manager.restartWith(["--listen-addr", "127.0.0.3:0"]);
  const address = await managerAddress(manager);
  expect(address).toMatch(/^127\.0\.0\.3:\d+$/);
  await eventuallyPasses(async () => {
    expect(await addressOf(manager, "host-a")).toBe("127.0.0.3");
  });
  await worker.restartWith(["--manager-addr", address]);
  await eventuallyPasses(async () => {
    expect((await swarmOf(worker)).RemoteManagers).toMatchObject([{ Addr: address }]);
    expect(await nodesOf(manager)).toEqual(["Leader host-a Ready", "host-b Ready"]);
  });
  await worker.restartWith([]);
  await eventuallyPasses(async () => {
    expect(await nodesOf(manager)).toEqual(["Leader host-a Ready", "host-b Ready"]);
  });
  expect(await taskCommands(worker.dataDir)).toEqual([task]);

  // A restart with the same flags keeps the address.
  await manager.restartWith(["--listen-addr", "127.0.0.3:0"]);
  expect(await managerAddress(manager)).toBe(address);
});
