// A service without `restart` that ends with 0 during its deployment has run once. A server returns.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { isStackRunning } from "../../manager/features/stacks/releases/core/stack-content.js";
import { runningOperations } from "../../manager/leader/operations/core/read-operations.js";
import { listRecords } from "../../manager/store/records/core/read-records.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { nodeHostname } from "../../shared/model/node.js";
import type { Task } from "../../shared/model/task.js";
import { ReleasedProject } from "../setup/released-project.js";
import { runSkep } from "../setup/run-skep.js";

let shop: ReleasedProject;

beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const file = (keys = "", { init = "once", web = "web:1" } = {}): string => `
services:
  init: { image: "${init}", ${keys} }
  web: { image: "${web}", depends_on: [init] }`;

function tasksOf(name: string): Task[] {
  const service = shop.state.serviceByName(`myshop_${name}`);
  const tasks = service === undefined ? [] : shop.state.tasksOfService(service.id);
  return tasks.toSorted((a, b) => a.createdAtMs - b.createdAtMs);
}

async function statesLater(name = "init"): Promise<string[]> {
  await shop.swarm.clock.advance(20_000);
  return tasksOf(name).map(({ status }) => status.state);
}

function hostOf(name: string): string {
  return nodeHostname(shop.state.node(tasksOf(name).at(-1)!.nodeId!)!);
}

describe("a service that has run once", () => {
  test("stays ended through deployments, a restart, a drain and the loss of its host", async () => {
    await shop.deployed(file());
    await shop.deployed(file());
    await shop.deployed(file("", { web: "web:2" }));
    expect(await shop.output("restart -p myshop")).toContain("Not running init again");
    expect(await shop.output("service ls")).toContain("0/0 (ran once)");
    expect(await shop.output("ps -p myshop")).toMatch(/init.*Complete/);
    expect(await shop.output("status")).toMatch(/myshop +1\/1/);
    await shop.output(`node update --availability drain ${hostOf("init")}`);
    await shop.swarm.report(hostOf("init"), {}, "down");
    expect(await statesLater()).toEqual(["complete"]);
  });

  test("runs again when it changes, but not in a rollback", async () => {
    await shop.deployed(file());
    await shop.deployed(file("command: b", { web: "web:2" }));
    await shop.output("rollback -p myshop");
    expect(await statesLater()).toEqual(["complete", "complete"]);
    await shop.output("restart -p myshop init");
    expect(await statesLater()).toEqual(["complete", "complete", "complete"]);
  });

  test("is restarted once the file says so", async () => {
    await shop.deployed(file());
    const { status, stderr } = await shop.deploy(file("restart: always"));
    expect([status, stderr]).toEqual([1, expect.stringContaining('write restart: "no"')]);
  });

  test("becomes a server if its next version outlasts the deployment", async () => {
    await shop.deployed(file());
    await shop.deployed(file("", { init: "server" }));
    await shop.swarm.hosts.end(tasksOf("init").at(-1)!.id, 0);
    expect(await statesLater()).toEqual(["complete", "complete", "running"]);
  });

  test("does not keep crashing after the undo of a broken version", async () => {
    await shop.deployed(file());
    expect((await shop.deploy(file("", { init: "crash" }))).status).toBe(1);
    expect(await statesLater()).toEqual([]);
    await shop.deployed(file());
    expect(await statesLater()).toEqual(["complete"]);
  });

  test("is exported so that Swarm does not repeat it", async () => {
    await shop.deployed(file());
    const output = join(shop.folder.path, "export");
    const { api, clock } = shop.swarm;
    await runSkep(["export", "-o", output], { socketPath: api.socketPath, clock });
    const text = readFileSync(join(output, "myshop.yaml"), "utf8");
    expect(text.match(/^ {2}(?:init|web):|condition: .*/gm)).toEqual([
      "  init:",
      "condition: on-failure",
      "  web:",
    ]);
  });

  test("leaves no record when it is removed", async () => {
    await shop.deployed(file());
    await shop.output("stack rm myshop");
    expect(listRecords(shop.state, "runs-once")).toEqual([]);
  });
});

describe("a service runs once", () => {
  test("while an earlier task is on a lost host", async () => {
    await shop.output("node update --availability pause manager1");
    await shop.deployed(file("restart: on-failure", { init: "server" }));
    await shop.swarm.report(hostOf("init"), {}, "down");
    await statesLater();
    await shop.swarm.hosts.end(tasksOf("init").at(-1)!.id, 0);
    expect(await statesLater()).toEqual(["running", "complete"]);
    expect(isStackRunning(shop.state, "myshop")).toBe(true);
  });

  test("on another host, after its first host has been silent since the deployment", async () => {
    const { clock, hosts } = shop.swarm;
    await shop.deployed(file("", { init: "server" }), "--detach");
    await clock.advance(1_000);
    const host = hostOf("init");
    await shop.swarm.report(host, {}, "disconnected");
    expect(await statesLater()).toEqual(["running"]);
    await shop.swarm.report(host, {}, "down");
    await clock.advance(1_000);
    await hosts.end(tasksOf("init").at(-1)!.id, 0);
    expect(await statesLater()).toEqual(["running", "complete"]);
  });

  test("with --detach", async () => {
    await shop.deployed(file(), "--detach");
    expect(await statesLater()).toEqual(["complete"]);
  });

  test("after a first version that has failed", async () => {
    expect((await shop.deploy(file("", { init: "crash" }))).status).toBe(1);
    await shop.deployed(file());
    expect((await statesLater()).filter((state) => state === "complete")).toHaveLength(1);
  });

  test("with a new leader at every moment", async () => {
    const { api, clock } = shop.swarm;
    const { status } = await shop.deployWhile(file(), "", async () => {
      for (let turn = 0; turn < 8; turn++) {
        await api.leader.restart();
        await clock.advance(300);
      }
    });
    expect([status, await statesLater()]).toEqual([0, ["complete"]]);
  });

  test("if its end is reported only after the deployment", async () => {
    await shop.deployed(file("", { init: "server" }));
    await shop.swarm.clock.advance(2_000);
    const { id: taskId, ranAtMs = 0 } = tasksOf("init")[0]!;
    const status = { state: "complete", message: "finished", atMs: ranAtMs + 1_000 } as const;
    await shop.swarm.api.store.update((tx) => tx.apply({ kind: "observe-task", taskId, status }));
    expect(await statesLater()).toEqual(["complete"]);
  });
});

describe("a server", () => {
  test("returns if it ends with 0 after its deployment", async () => {
    await shop.deployed(file());
    await shop.swarm.clock.advance(MINUTE_MS);
    await shop.swarm.hosts.end(tasksOf("web")[0]!.id, 0);
    expect(await statesLater("web")).toEqual(["complete", "running"]);
    await shop.swarm.hosts.end(tasksOf("web")[1]!.id, 0);
    expect(await statesLater("web")).toEqual(["complete", "complete", "running"]);
  });

  test("returns if a reboot ends it with 0 during its deployment", async () => {
    await shop.deployWhile(file(), "", async () => {
      await shop.swarm.clock.advance(2_000);
      expect(runningOperations(shop.state, "deploy")).toHaveLength(1);
      await shop.swarm.hosts.end(tasksOf("web")[0]!.id, 0, { endedUnobserved: true });
    });
    expect(await statesLater("web")).toEqual(["complete", "running"]);
  });

  test("whose next version exits with 0 is rolled back", async () => {
    await shop.deployed(file());
    expect((await shop.deploy(file("", { web: "once" }))).status).toBe(1);
    expect(await shop.image()).toBe("web:1");
  });

  test.each(["ports: ['80:80']", "x-route: shop.test:80", "restart: unless-stopped"])(
    "with %s fails if it exits with 0 at once",
    async (keys) => {
      const { status } = await shop.deploy(`services:\n  web: { image: once, ${keys} }`);
      expect(status).toBe(1);
    },
  );
});

test("stack deploy restarts a service that ends with 0, as Swarm does", async () => {
  await shop.swarm.deploy("services:\n  init: { image: once }", "--detach");
  await shop.swarm.clock.advance(20_000);
  expect((await shop.swarm.tasks("shop_init")).length).toBeGreaterThan(2);
});
