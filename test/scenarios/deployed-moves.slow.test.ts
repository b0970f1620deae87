// A deployment whose constraint sends a service elsewhere takes its volumes along.
import { beforeEach, describe, expect, test } from "vitest";

import { beginOperation } from "../../manager/features/volumes/operations/requests.js";
import { operationOf } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import type { NodeId } from "../../shared/model/ids.js";
import { seededRandom } from "../../shared/ports/random.js";
import { DataProject } from "../backups/data-project.js";

let project: DataProject;
beforeEach(async () => {
  project = await DataProject.start();
});

function service(name: string, image: string, host: string, keys = ""): string {
  const placement = `placement: { constraints: [node.hostname==${host}] }`;
  return `${name}: { image: "${image}", volumes: [data:/data], deploy: { ${placement} }, ${keys} }`;
}

function file(...services: string[]): string {
  return `services: { ${services.join(", ")} }\nvolumes: { data: {} }`;
}

function db(image: string, host: string, keys = ""): string {
  return file(service("db", image, host, keys));
}

async function runOnN1(compose = db("db:1", "n1")): Promise<void> {
  await project.shop.deployed(compose);
  project.write("rows");
  project.takeEvents();
}

async function settledDisks(): Promise<string[]> {
  await project.shop.swarm.clock.advance(10_000);
  return project.disks;
}

test("the plan names the move, the service stops once, and a rollback takes the volume back", async () => {
  const { shop } = project;
  await runOnN1();
  const plan = await shop.deployed(db("db:2", "n2"), "--plan");
  expect(plan.stdout).toContain("move volume myshop_data from n1 to n2");
  expect(plan.stdout).toContain("myshop_db stops for the last pass of the copy, and starts on n2");
  expect(project.takeEvents()).toEqual([]);

  await shop.deployed(db("db:2", "n2"));
  expect(project.takeEvents()).toEqual(["end db:1 on n1", "start db:2 on n2"]);
  expect(await settledDisks()).toEqual(["n2 data=rows"]);
  expect((await shop.deployed(db("db:2", "n2"))).stdout).toContain("Plan: nothing has changed");

  project.write("more rows");
  expect(await shop.output("rollback -p myshop")).toContain(
    "move volume myshop_data from n2 to n1",
  );
  expect(project.takeEvents()).toEqual(["end db:2 on n2", "start db:1 on n1"]);
  expect(await settledDisks()).toEqual(["n1 data=more rows"]);
});

test("a move that has begun does not wait for the host of a dependency", async () => {
  const { shop } = project;
  const cache =
    "cache: { image: cache, deploy: { placement: { constraints: [node.hostname!=n1, node.hostname!=n2] } } }";
  const onHost = (host: string) => file(cache, service("db", "db:1", host, "depends_on: [cache]"));
  await runOnN1(onHost("n1"));
  const [task] = await shop.swarm.tasks("myshop_cache");
  const cacheHost = () => shop.state.node(task!.NodeID as NodeId)!;
  shop.swarm.api.store.watch(() => {
    const isMoving = operationOf(shop.state, "myshop_data") !== undefined;
    if (isMoving && cacheHost().status.state === "ready")
      void shop.swarm.report(cacheHost().description!.Hostname!, {}, "disconnected");
  });
  await shop.deployed(onHost("n2"));
  expect(project.takeEvents()).toEqual(["end db:1 on n1", "start db:1 on n2"]);
});

test("a change of the constraint alone moves the volume", async () => {
  await runOnN1();
  await project.shop.deployed(db("db:1", "n2"));
  expect(project.takeEvents()).toEqual(["end db:1 on n1", "start db:1 on n2"]);
});

test.each(["failure_action: rollback", "failure_action: continue", "order: start-first"])(
  "the volume follows its service with %s, and never has two writers",
  async (keys) => {
    await runOnN1();
    const compose = db("db:2", "n2").replace("deploy: {", `deploy: { update_config: { ${keys} },`);
    await project.shop.deployed(compose);
    expect(project.takeEvents()).toEqual(["end db:1 on n1", "start db:2 on n2"]);
    expect(await settledDisks()).toEqual(["n2 data=rows"]);
  },
);

test("services that share the volume stop once, and start in their order", async () => {
  const worker = "depends_on: { db: { condition: service_healthy } }";
  const check = "healthcheck: { test: [CMD, check], interval: 1s, start_period: 1m }";
  const both = (version: number, host: string): string =>
    file(
      service("db", `warms-up-${version}0s`, host, check),
      service("worker", `worker:${version}`, host, worker),
    );
  await runOnN1(both(1, "n1"));
  let startedAtMs = 0;
  let waitedMs = 0;
  const { clock } = project.shop.swarm;
  project.onStart.set("warms-up-20s", () => (startedAtMs = clock.nowMs()));
  project.onStart.set("worker:2", () => (waitedMs = clock.nowMs() - startedAtMs));
  await project.shop.deployed(both(2, "n2"));
  expect(project.takeEvents().slice(2)).toEqual([
    "start warms-up-20s on n2",
    "start worker:2 on n2",
  ]);
  expect(waitedMs).toBeGreaterThan(19_000);
  expect(await settledDisks()).toEqual(["n2 data=rows"]);
});

test("the plan refuses a move that another service of the volume cannot follow", async () => {
  await runOnN1(file(service("db", "db:1", "n1"), service("worker", "worker", "n1")));
  const run = await project.shop.deploy(
    file(service("db", "db:1", "n2"), service("worker", "worker", "n1")),
  );
  expect(run.status).toBe(1);
  expect(run.stderr).toContain("taking the volume myshop_data along would fail");
  expect(run.stderr).toContain("the constraints of service myshop_worker exclude node n2");
  expect([project.takeEvents(), await project.shop.history()]).toEqual([[], [expect.anything()]]);
});

test("an operator, who cannot move a volume, cannot take it along either", async () => {
  const { shop } = project;
  await runOnN1();
  await shop.deployed(db("db:2", "n2"));
  const plan = await shop.swarm.api.callAs("operator", {
    method: "POST",
    path: "/skep/v1/stacks/myshop/rollback/plan",
    body: {},
  });
  expect(plan.text).toContain("taking the volume myshop_data along needs the role admin");
});

test("nothing stops for an image that the new node cannot get", async () => {
  await runOnN1();
  const run = await project.shop.deploy(db("missing", "n2"));
  expect(run.stderr).toContain("No such image");
  expect([run.status, project.takeEvents(), project.disks]).toEqual([1, [], ["n1 data=rows"]]);
});

test.each([
  ["first pass", []],
  ["last pass", ["end db:1 on n1", "start db:1 on n1"]],
])(
  "after a failed %s, the old version runs on its node, also without an undo",
  async (call, events) => {
    await runOnN1();
    project.ports.refuse(call, "the disk is full");
    const run = await project.shop.deploy(db("db:2", "n2"), "--rollback=false");
    expect(run.status).toBe(1);
    expect(run.stderr).toContain(
      "the move of the volume myshop_data to n2 has failed: the disk is full",
    );
    expect([await settledDisks(), project.takeEvents()]).toEqual([["n1 data=rows"], events]);
  },
);

test("Ctrl-C during the copy ends the move", async () => {
  await runOnN1();
  const copying = new Promise<void>((resolve) => {
    project.ports.during("first pass", () => (resolve(), new Promise(() => undefined)));
  });
  const run = await project.shop.deployInterrupted(db("db:2", "n2"), copying);
  expect(run.status).not.toBe(0);
  expect([await settledDisks(), project.takeEvents()]).toEqual([["n1 data=rows"], []]);
  expect(await project.shop.output("operation ls")).not.toMatch(/move.*running/);
});

test.each([
  ["crashes", "crash", ""],
  ["is never healthy", "sick", "healthcheck: { test: [CMD, check], interval: 1s }"],
])("the undo of a version that %s takes the volume back", async (_, image, keys) => {
  await runOnN1();
  project.onStart.set(image, () => project.write("newer"));
  const run = await project.shop.deploy(db(image, "n2", keys));
  expect(run.stderr).toContain("was rolled back to release 1");
  expect(project.takeEvents().at(-1)).toBe("start db:1 on n1");
  expect((await settledDisks()).filter((disk) => !disk.includes("kept"))).toEqual([
    "n1 data=newer",
  ]);
});

test("with a change of leader at any step, the new version starts once, on the whole volume", async () => {
  let step = 1;
  for (; ; step++) {
    project = await DataProject.start();
    await runOnN1();
    const run = await project.deployWithElection(db("db:2", "n2"), step);
    expect(run.status, `step ${step}: ${run.stderr}`).toBe(0);
    const started = project.takeEvents().filter((event) => /db:2|n2/.test(event));
    expect(started, `step ${step}`).toEqual(["start db:2 on n2"]);
    expect(
      (await settledDisks()).filter((disk) => !disk.includes("kept")),
      `step ${step}`,
    ).toEqual(["n2 data=rows"]);
    if (!run.wasElected) break;
  }
  expect(step).toBeGreaterThan(10);
}, 120_000);

describe("a move that a user begins", () => {
  const shopAt = (version: number): string =>
    file(
      `db: { image: "db:${version}", volumes: [data:/data] }`,
      `app: { image: "app:${version}", depends_on: [db] }`,
    );

  /** The application crashes whenever it runs while its database is stopped, for 40 s. */
  async function moveDatabase(): Promise<void> {
    const { shop, ports } = project;
    const { api, clock, hosts } = shop.swarm;
    const crash = (): void => {
      const { id } = shop.state.serviceByName("myshop_app")!;
      for (const task of shop.state.tasksOfService(id))
        if (task.status.state === "running") void hosts.end(task.id, 1);
    };
    ports.during("last pass", async () => {
      for (let second = 0; second < 40; second++) {
        crash();
        await new Promise<void>((resolve) => clock.after(1_000, resolve));
      }
    });
    const target = shop.state.nodes().find(({ id }) => !ports.find(id, "myshop_data"))!;
    const request = {
      operation: "move" as const,
      volumes: ["myshop_data"],
      nodeId: target.id,
      mayStop: true,
    };
    await api.store.update((tx) => beginOperation(tx, request, seededRandom("move")));
  }

  test("fails no watch", async () => {
    await runOnN1(shopAt(1));
    await project.shop.deployed(shopAt(2));
    await moveDatabase();
    await project.shop.swarm.clock.advance(10 * MINUTE_MS);
    expect(
      project.takeEvents().filter((event) => event.startsWith("end app:2")).length,
    ).toBeGreaterThan(2);
    expect(await project.shop.history()).toEqual([
      expect.anything(),
      expect.stringMatching(/^2 succeeded/),
    ]);
  });

  function moveDatabaseUnderNewVersion(): void {
    project.onStart.set("app:2", () => {
      project.onStart.clear();
      void moveDatabase();
    });
  }

  test("fails no deployment", async () => {
    await runOnN1(shopAt(1));
    moveDatabaseUnderNewVersion();
    const { stderr } = await project.shop.deployed(shopAt(2));
    expect(stderr).toContain(
      "db was stopped for an operation on its volumes, so the deployment waits and tries again",
    );
  });

  test.each([
    ["changes the database", shopAt(2)],
    ["keeps the database", shopAt(2).replace("db:2", "db:1")],
  ])("undoes no release that %s, even after its timeout", async (_, release) => {
    await runOnN1(shopAt(1));
    moveDatabaseUnderNewVersion();
    const { status, stderr } = await project.shop.deploy(release, "--timeout 20s");
    expect([status, stderr]).toEqual([1, expect.stringContaining("once that operation has ended")]);
    await project.shop.swarm.clock.advance(MINUTE_MS);
    await project.shop.deployed(release);
  });

  test.each([
    ["has ended its copy and waits for it", 0],
    ["stops it shortly before the timeout", 40_000],
  ])("does not excuse a version that hangs, if it %s", async (_, delayMs) => {
    await runOnN1(shopAt(1));
    project.onStart.set("sick", () => {
      project.onStart.clear();
      project.shop.swarm.clock.after(delayMs, () => void moveDatabase());
    });
    const check = "healthcheck: { test: [CMD, check], start_period: 1h }";
    const hanging = shopAt(1).replace('"db:1"', `sick, ${check}`);
    const { stderr } = await project.shop.deploy(hanging, "--timeout 50s");
    expect(stderr).toContain("was rolled back to release 1");
  });
});
