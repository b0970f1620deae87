// Permanent loss of a majority of managers, and managers that return with new addresses. Runs
// processes on loopback addresses.
import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { eventuallyPasses } from "../eventually.js";
import { managerAddress, nodesOf, swarmOf } from "../nodes.js";
import { SkepdProcess } from "../skepd-process.js";
import { taskCommands } from "../task-processes.js";

const SERVICE = ["service", "create", "--detach", "--stop-grace-period", "1s"];
const NAMES = ["host-a", "host-b", "host-c"] as const;

async function startManagers(): Promise<[SkepdProcess, SkepdProcess, SkepdProcess]> {
  const settings = (i: 0 | 1 | 2): Parameters<typeof SkepdProcess.start>[0] => {
    const flags = ["--listen-addr", `127.0.1.${String(i + 1)}:0`];
    return { engine: "process", hostname: NAMES[i], flags };
  };
  const first = await SkepdProcess.init(settings(0));
  const others = [
    await SkepdProcess.start(settings(1)),
    await SkepdProcess.start(settings(2)),
  ] as const;
  for (const other of others) await joinAsManager(other, first);
  await eventuallyPasses(async () => {
    for (const manager of [first, ...others]) {
      expect(await nodesOf(manager)).toEqual([
        "Leader host-a Ready",
        "Reachable host-b Ready",
        "Reachable host-c Ready",
      ]);
    }
  });
  return [first, ...others];
}

async function joinAsManager(skepd: SkepdProcess, manager: SkepdProcess): Promise<void> {
  const token = await manager.skep.output(["swarm", "join-token", "--quiet", "manager"]);
  await skepd.skep.output(["swarm", "join", "--token", token, await managerAddress(manager)]);
}

async function servicesOf(manager: SkepdProcess): Promise<string> {
  return await manager.skep.output(["service", "ls", "--format", "{{.Name}} {{.Replicas}}"]);
}

describe("permanent loss of two of three managers", () => {
  let survivor: SkepdProcess;
  let lost: readonly SkepdProcess[];

  beforeAll(async () => {
    const [a, b, c] = await startManagers();
    [survivor, lost] = [c, [a, b]];
    await a.skep.output([...SERVICE, "--name", "web", "--replicas", "6", "none", "sleep", "10000"]);
    await eventuallyPasses(async () => expect(await servicesOf(c)).toBe("web 6/6"));
  });

  afterAll(async () => {
    for (const skepd of [survivor, ...lost]) await skepd[Symbol.asyncDispose]();
  });

  test("--force-new-cluster fails on a worker", async () => {
    await using worker = await SkepdProcess.start({ engine: "process", hostname: "host-d" });
    const token = await survivor.skep.output(["swarm", "join-token", "--quiet", "worker"]);
    const address = await managerAddress(survivor);
    await worker.skep.output(["swarm", "join", "--token", token, address]);
    await eventuallyPasses(async () => expect(await nodesOf(survivor)).toContain("host-d Ready"));
    const refused = await worker.skep.run(["swarm", "init", "--force-new-cluster"]);
    expect(refused.stderr).toContain("this node is a worker: run it on a manager");
    await worker.skep.output(["swarm", "leave"]);
    await eventuallyPasses(async () => expect(await nodesOf(survivor)).toContain("host-d Down"));
    await survivor.skep.output(["node", "rm", "host-d"]);
  });

  test("the survivor becomes the only manager, with all state and its running tasks", async () => {
    const before = await taskCommands(survivor.dataDir);
    expect(before).toHaveLength(2);
    for (const skepd of lost) await skepd.kill("SIGKILL");
    await eventuallyPasses(async () => {
      const refused = await survivor.skep.run(["service", "scale", "--detach", "web=7"]);
      expect(refused.stderr).toContain("The swarm does not have a leader.");
    });
    await survivor.skep.output(["swarm", "init", "--force-new-cluster"]);
    await eventuallyPasses(async () => {
      expect(await servicesOf(survivor)).toBe("web 6/6");
      expect(await taskCommands(survivor.dataDir)).toHaveLength(6);
    });
    expect(await taskCommands(survivor.dataDir)).toEqual(expect.arrayContaining(before));
    expect(await nodesOf(survivor)).toEqual(["Leader host-c Ready", "host-a Down", "host-b Down"]);
  });

  test("the new cluster survives a restart, and accepts writes", async () => {
    await survivor.killAndStart();
    await eventuallyPasses(async () => expect(await servicesOf(survivor)).toBe("web 6/6"));
    await survivor.skep.output(["service", "scale", "--detach", "web=3"]);
    await eventuallyPasses(async () => expect(await servicesOf(survivor)).toBe("web 3/3"));
  });

  test("former managers come back as workers, and can be promoted", async () => {
    for (const skepd of lost) await skepd.start();
    await eventuallyPasses(async () => {
      expect(await nodesOf(survivor)).toEqual([
        "Leader host-c Ready",
        "host-a Ready",
        "host-b Ready",
      ]);
      for (const skepd of lost) {
        const refused = await skepd.skep.run(["service", "ls"]);
        expect(refused.stderr).toContain("This node is not a swarm manager.");
      }
    });
    await survivor.skep.output(["node", "promote", "host-a", "host-b"]);
    await eventuallyPasses(async () => {
      expect(await nodesOf(lost[0]!)).toEqual([
        "Leader host-c Ready",
        "Reachable host-a Ready",
        "Reachable host-b Ready",
      ]);
    });
    expect(await servicesOf(lost[1]!)).toBe("web 3/3");
  });
});

test("managers that return with new addresses, one after the other, reconnect", async () => {
  const managers = await startManagers();
  try {
    for (const [i, manager] of managers.entries()) {
      const other = managers[(i + 1) % managers.length]!;
      const { NodeID: id } = await swarmOf(manager);
      await manager.restartWith(["--listen-addr", `127.0.2.${String(i + 1)}:0`]);
      const name = NAMES[i]!;
      await eventuallyPasses(async () => {
        const format = "{{.ManagerStatus.Addr}} {{.ManagerStatus.Reachability}}";
        const seen = await other.skep.output(["node", "inspect", name, "--format", format]);
        expect(seen).toMatch(new RegExp(`^127\\.0\\.2\\.${String(i + 1)}:\\d+ reachable$`));
      });
      expect((await swarmOf(manager)).NodeID).toBe(id);
    }
    // Without one manager, both others are needed for a quorum, at their new addresses.
    await managers[0].kill("SIGKILL");
    await managers[1].skep.output([...SERVICE, "--name", "web", "none", "sleep", "10000"]);
    await eventuallyPasses(async () => expect(await servicesOf(managers[2])).toBe("web 1/1"));
  } finally {
    for (const manager of managers) await manager[Symbol.asyncDispose]();
  }
});
