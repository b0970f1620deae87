/** Hosts that restart: as the same node, or as a new one if their data folder was deleted. */
import { rm } from "node:fs/promises";

import { expect, test } from "vitest";

import { type ContainerFact, containersOf } from "../../e2e/cluster-containers.js";
import { eventuallyPasses } from "../../e2e/eventually.js";
import { RELAXED_NODE_FLAGS } from "../../e2e/failure-detection.js";
import { join, nodesOf, swarmOf } from "../../e2e/nodes.js";
import { runningTasks } from "../../e2e/shared-skepd.js";
import { SkepdProcess } from "../../e2e/skepd-process.js";
import { patienceMs } from "../../setup/patience.js";
import { describeWithEngine } from "../../setup/requirements.js";

const PER_HOST = 2;
const REPLICAS = 2 * PER_HOST;
const CREATE = ["service", "create", "--detach", "--no-resolve-image"];
/** Without the maximum, a host that is ready later than the other would get no task. */
const WEB = ["--name", "web", `--replicas=${REPLICAS}`, `--replicas-max-per-node=${PER_HOST}`];
const SLEEP = ["--stop-signal", "SIGKILL", "skep/busybox:1", "sleep", "10000"];
const SHORT_NODE_FLAGS = ["silence", "session"].map(
  (kind) => `--${kind}-limit=${patienceMs(3_000)}ms`,
);

describeWithEngine("a worker", (engineSocket) => {
  const settings = { engine: "docker", engineSocket } as const;

  async function hosts(): Promise<{ manager: SkepdProcess; worker: SkepdProcess }> {
    const manager = await SkepdProcess.init({ ...settings, hostname: "host-a" });
    const worker = await SkepdProcess.start({ ...settings, hostname: "host-b" });
    await join(worker, manager);
    return { manager, worker };
  }

  async function waitForTasks(
    manager: SkepdProcess,
    service: string,
    count: number,
  ): Promise<void> {
    await eventuallyPasses(async () => expect(await runningTasks(manager, service)).toBe(count));
  }

  /** A new task shows that the node's agent has got its assignments and has acted on them. */
  async function runTaskOn(manager: SkepdProcess, nodeId: string, name: string): Promise<void> {
    await manager.skep.output([
      ...CREATE,
      "--name",
      name,
      `--constraint=node.id==${nodeId}`,
      ...SLEEP,
    ]);
    await waitForTasks(manager, name, 1);
  }

  async function containers(manager: SkepdProcess): Promise<ContainerFact[]> {
    const all = await containersOf(engineSocket, await manager.clusterId());
    return all.filter(({ service }) => service === "web");
  }

  test("that restarts is the same node with the same containers", async () => {
    const { manager, worker } = await hosts();
    await using _manager = manager;
    await using _worker = worker;
    await manager.skep.output([...CREATE, ...WEB, ...SLEEP]);
    await waitForTasks(manager, "web", REPLICAS);
    const before = await containers(manager);
    const { NodeID: id } = await swarmOf(worker);
    for (const signal of ["SIGKILL", "SIGTERM"] as const) {
      await worker.kill(signal);
      await worker.start();
      await runTaskOn(manager, id, `after-${signal}`);
      expect(await nodesOf(manager)).toEqual(["Leader host-a Ready", "host-b Ready"]);
      expect((await swarmOf(worker)).NodeID).toBe(id);
    }
    expect(await containers(manager)).toEqual(before);
    const tasks = ["service", "ps", "--format", "{{.CurrentState}}", "web"];
    expect((await manager.docker.output(tasks)).split("\n")).toHaveLength(REPLICAS);
  });

  test("without its data folder joins as a new node, and does not touch the old node's containers", async () => {
    const { manager, worker } = await hosts();
    await using _manager = manager;
    await using _worker = worker;
    await manager.skep.output([...CREATE, ...WEB, ...SLEEP]);
    await waitForTasks(manager, "web", REPLICAS);
    const before = await containers(manager);
    const { NodeID: oldId } = await swarmOf(worker);
    await worker.kill();
    await rm(worker.dataDir, { recursive: true });
    await worker.start();
    expect((await swarmOf(worker)).LocalNodeState).toBe("inactive");
    await join(worker, manager);

    const { NodeID: newId } = await swarmOf(worker);
    expect(newId).not.toBe(oldId);
    // The limits are short only until the old node is down.
    await manager.skep.output(["swarm", "update", ...SHORT_NODE_FLAGS]);
    await eventuallyPasses(async () => {
      expect(await nodesOf(manager)).toEqual([
        "Leader host-a Ready",
        "host-b Down",
        "host-b Ready",
      ]);
    });
    await manager.skep.output(["swarm", "update", ...RELAXED_NODE_FLAGS]);
    await eventuallyPasses(async () => {
      const running = (await containers(manager)).filter((one) => one.running);
      expect(running).toHaveLength(REPLICAS + PER_HOST);
    });
    // The old containers still run, since engines may be shared.
    expect(await containers(manager)).toEqual(expect.arrayContaining(before));

    const twins = await manager.docker.run(["node", "rm", "host-b"]);
    expect(twins.stderr.trim()).toMatch(/node host-b is ambiguous \(2 matches found\)$/);
    expect(await manager.docker.output(["node", "rm", oldId])).toBe(oldId);
    expect(await nodesOf(manager)).toEqual(["Leader host-a Ready", "host-b Ready"]);
    await runTaskOn(manager, newId, "after-removal");
    const tasksOfNode = ["node", "ps", "--format", "{{.CurrentState}}", newId];
    expect(await manager.skep.output(tasksOfNode)).toContain("Running");
  });
});
