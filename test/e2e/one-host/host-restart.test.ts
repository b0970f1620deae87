/** Hosts that restart: as the same node, or as a new one if their data folder was deleted. */
import { rm } from "node:fs/promises";

import { expect, test } from "vitest";

import { describeWithEngine } from "../../setup/requirements.js";
import { type ContainerFact, containersOf } from "../cluster-containers.js";
import { eventuallyPasses } from "../eventually.js";
import { join, nodesOf, swarmOf } from "../nodes.js";
import { SkepdProcess } from "../skepd-process.js";

const CREATE = ["service", "create", "--detach", "--no-resolve-image", "--name", "web"];
const SLEEP = ["--stop-signal", "SIGKILL", "skep/busybox:1", "sleep", "10000"];

describeWithEngine("a worker", (engineSocket) => {
  const settings = { engine: "docker", engineSocket } as const;

  async function hosts(): Promise<{ manager: SkepdProcess; worker: SkepdProcess }> {
    const manager = await SkepdProcess.init({ ...settings, hostname: "host-a" });
    const worker = await SkepdProcess.start({ ...settings, hostname: "host-b" });
    await join(worker, manager);
    return { manager, worker };
  }

  /**
   * Waits until exactly `replicas` tasks should run, all of them do, and none is on a lost node.
   */
  async function settled(manager: SkepdProcess, replicas: number): Promise<void> {
    const listRunning = ["service", "ps", "--filter", "desired-state=running", "web"];
    await eventuallyPasses(async () => {
      const listed = await manager.skep.output([
        ...listRunning,
        "--format",
        "{{.Node}} {{.CurrentState}}",
      ]);
      const running = listed.split("\n").filter((line) => /^host-[ab] Running/.test(line));
      expect(running).toHaveLength(replicas);
    });
  }

  async function containers(manager: SkepdProcess): Promise<ContainerFact[]> {
    return await containersOf(engineSocket, await manager.clusterId());
  }

  test("that restarts is the same node with the same containers", async () => {
    const { manager, worker } = await hosts();
    await using _manager = manager;
    await using _worker = worker;
    await manager.skep.output([...CREATE, "--replicas", "4", ...SLEEP]);
    await settled(manager, 4);
    const before = await containers(manager);
    const { NodeID: id } = await swarmOf(worker);
    for (const signal of ["SIGKILL", "SIGTERM"] as const) {
      await worker.kill(signal);
      await worker.start();
      await eventuallyPasses(async () => {
        expect(await nodesOf(manager)).toEqual(["Leader host-a Ready", "host-b Ready"]);
      });
      expect((await swarmOf(worker)).NodeID).toBe(id);
    }
    await settled(manager, 4);
    expect(await containers(manager)).toEqual(before);
    const tasks = ["service", "ps", "--format", "{{.CurrentState}}", "web"];
    expect((await manager.docker.output(tasks)).split("\n")).toHaveLength(4);
  });

  test("without its data folder joins as a new node, and does not touch the old node's containers", async () => {
    const { manager, worker } = await hosts();
    await using _manager = manager;
    await using _worker = worker;
    await manager.skep.output([...CREATE, "--replicas", "4", ...SLEEP]);
    await settled(manager, 4);
    const before = await containers(manager);
    const { NodeID: oldId } = await swarmOf(worker);
    await worker.kill();
    await rm(worker.dataDir, { recursive: true });
    await worker.start();
    expect((await swarmOf(worker)).LocalNodeState).toBe("inactive");
    await join(worker, manager);

    const { NodeID: newId } = await swarmOf(worker);
    expect(newId).not.toBe(oldId);
    await eventuallyPasses(async () => {
      expect(await nodesOf(manager)).toEqual([
        "Leader host-a Ready",
        "host-b Down",
        "host-b Ready",
      ]);
    });
    await settled(manager, 4); // two of them are replacements
    const now = await containers(manager);
    // The old containers still run, since engines may be shared.
    expect(now).toEqual(expect.arrayContaining(before));
    expect(now).toHaveLength(6);

    const twins = await manager.docker.run(["node", "rm", "host-b"]);
    expect(twins.stderr.trim()).toMatch(/node host-b is ambiguous \(2 matches found\)$/);
    expect(await manager.docker.output(["node", "rm", oldId])).toBe(oldId);
    expect(await nodesOf(manager)).toEqual(["Leader host-a Ready", "host-b Ready"]);
    await manager.skep.output(["service", "scale", "--detach", "web=6"]);
    await settled(manager, 6);
    const tasksOfNode = ["node", "ps", "--format", "{{.CurrentState}}", newId];
    expect(await manager.skep.output(tasksOfNode)).toContain("Running");
  });
});
