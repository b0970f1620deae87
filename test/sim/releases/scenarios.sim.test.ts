// Faults at chosen moments of a deployment, under the checks of the seeds.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { routeOwners } from "../../../manager/features/routes/core/claimed-routes.js";
import { findUndoneReleases } from "../../../manager/features/stacks/monitoring/core/undone-releases.js";
import { findOperation } from "../../../manager/leader/operations/core/read-operations.js";
import { requestCancellation } from "../../../manager/leader/operations/operation-records.js";
import { isServing as isServingTask } from "../../../manager/networks/state/core/service-endpoints.js";
import { releasesOf } from "../../../manager/store/records/core/read-releases.js";
import { DEPLOYMENT_LEASE } from "../../../shared/model/lease.js";
import { ROUTER_SERVICE } from "../../../shared/model/router.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import { cutPower } from "../whole/faults.js";
import { currentLease, runningTasks } from "./stack-state.js";
import { ADDRESS, DATABASE, FIRST_VERSION, MIGRATION, STACK } from "./versions.js";
import { World } from "./world.js";

const SECOND_VERSION = { ...FIRST_VERSION, tag: 2 };

let world: World;

beforeEach(async () => {
  world = await World.start({ seed: "scenarios" });
});
afterEach(() => {
  expect(world.violation).toBeUndefined();
});

/** Waits for the deployment and its undo. */
async function resultOf(id: string): Promise<string | undefined> {
  const result = () => world.ended.find(({ ID }) => ID === id)?.State;
  await world.until(() => result() !== undefined && currentLease(world.cluster.view) === undefined);
  await world.checkStack();
  return result();
}

async function hostOfTask(service: string, revision: number): Promise<SimWorker> {
  const find = () =>
    runningTasks(world.context, service).find((task) => task.revision === revision);
  await world.until(() => find() !== undefined);
  return world.context.worker(find()?.nodeId)!;
}

async function reboot(host: SimWorker, forMs: number): Promise<void> {
  const powerOn = cutPower(host);
  await world.advance(forMs);
  powerOn();
}

test.each([
  [undefined, "succeeded"],
  ["worker-crashes", "failed"],
] as const)(
  "after a reboot of a new task's host, a release with the defect %s has %s",
  async (defect, result) => {
    const id = world.clients.deploy({ ...SECOND_VERSION, defect });
    await reboot(await hostOfTask("shop_worker", 2), 2_000);
    expect(await resultOf(id)).toBe(result);
  },
);

async function restartEngine({ engine }: SimWorker, forMs: number): Promise<void> {
  engine.disconnect();
  for (const taskId of engine.present()) engine.end(taskId, 137);
  await world.advance(forMs);
  engine.reconnect();
}

/** The managers learn of the migration's crash only after its host is back. */
async function crashWhileSilent(host: SimWorker): Promise<void> {
  const [task] = runningTasks(world.context, MIGRATION);
  host.process!.stop();
  await world.advance(1_000);
  host.engine.end(task!.id, 1);
  await world.advance(15_000);
  host.process!.resume();
}

function messageOf(id: string): string | undefined {
  return world.ended.find(({ ID }) => ID === id)?.Message;
}

test.each([
  [undefined, "succeeded"],
  ["worker-crashes", "failed"],
] as const)(
  "after a restart of a new task's engine, a release with the defect %s has %s",
  async (defect, result) => {
    const id = world.clients.deploy({ ...SECOND_VERSION, defect });
    await restartEngine(await hostOfTask("shop_worker", 2), 2_000);
    expect(await resultOf(id)).toBe(result);
  },
);

test.each([
  [undefined, "succeeded"],
  ["web-answers-500", "failed"],
] as const)(
  "if new tasks fail while their database's host is lost, a release with the defect %s has %s",
  async (defect, result) => {
    world.context.crashesWithoutDatabase = true;
    const id = world.clients.deploy({ ...SECOND_VERSION, defect });
    await hostOfTask("shop_worker", 2);
    await reboot(await hostOfTask(DATABASE, 1), 50_000);
    expect(await resultOf(id)).toBe(result);
  },
);

test.each<[string, (host: SimWorker) => Promise<unknown>]>([
  ["its host reboots", (host) => reboot(host, 20_000)],
  ["its host is lost for longer than the timeout", (host) => reboot(host, 150_000)],
  ["its engine restarts", (host) => restartEngine(host, 2_000)],
  ["it crashes while its host is down", crashWhileSilent],
  [
    "its database's engine restarts",
    async () => restartEngine(await hostOfTask(DATABASE, 1), 4_000),
  ],
])("a migration without restarts is neither repeated nor blamed if %s", async (_, fault) => {
  world.context.crashesWithoutDatabase = true;
  const version = { ...SECOND_VERSION, migratesOnce: true };
  const id = world.clients.deploy(version);
  await fault(await hostOfTask(MIGRATION, 2));
  expect(await resultOf(id)).toBe("failed");
  expect(messageOf(id)).toMatch(
    /Nothing was undone, because host \w+ .* migrate may have run in part/,
  );
  const { view } = world.cluster;
  expect(view.tasksOfService(view.serviceByName(MIGRATION)!.id)).toHaveLength(1);
  await world.advance(20_000);
  await world.deployWithoutFaults(version);
});

async function pauseHost({ process }: SimWorker, forMs: number): Promise<void> {
  process!.stop();
  await world.advance(forMs);
  process!.resume();
}

async function restartDaemon(host: SimWorker, forMs: number): Promise<void> {
  host.kill();
  await world.advance(forMs);
  host.start();
}

test.each([
  ["host", pauseHost],
  ["daemon", restartDaemon],
])("a migration is not blamed if it gives up after its database's %s is back", async (_, fault) => {
  const id = world.clients.deploy({ ...SECOND_VERSION, migratesOnce: true, migratesSlowly: true });
  const host = await hostOfTask(MIGRATION, 2);
  const database = await hostOfTask(DATABASE, 1);
  expect(database.nodeId).not.toBe(host.nodeId);
  await fault(database, 15_000);
  await world.advance(10_000);
  host.engine.end(runningTasks(world.context, MIGRATION)[0]!.id, 1);
  expect(await resultOf(id)).toBe("failed");
  expect(messageOf(id)).toContain(`Nothing was undone, because host ${database.name} or its`);
});

describe("the daemon on the database's host is dead", () => {
  const version = { ...SECOND_VERSION, migratesOnce: true };
  let host: SimWorker;

  beforeEach(async () => {
    world.context.crashesWithoutDatabase = true;
    host = await hostOfTask(DATABASE, 1);
    await world.advance(10_000);
  });

  test.each([20_000, 45_000])("a migration starts when it is back after %i ms", async (forMs) => {
    host.kill();
    await world.advance(3_000);
    const id = world.clients.deploy(version);
    await world.advance(forMs);
    host.start();
    expect(await resultOf(id)).toBe("succeeded");
  });

  test("a migration does not start, and nothing is undone, if it stays dead", async () => {
    host.kill();
    await world.advance(3_000);
    const id = world.clients.deploy(version);
    expect(await resultOf(id)).toBe("failed");
    expect(messageOf(id)).toContain(`Nothing was undone, because host ${host.name} or its`);
    expect(world.cluster.view.serviceByName(MIGRATION)?.revision).toBe(1);
    host.start();
    await world.deployWithoutFaults(version);
  });

  test("the services after a migration keep their tasks until it is back", async () => {
    const id = world.clients.deploy({ ...version, migratesSlowly: true });
    expect(await hostOfTask(MIGRATION, 2)).not.toBe(host);
    await world.advance(50_000);
    host.kill();
    await world.advance(20_000);
    expect(world.cluster.view.serviceByName("shop_worker")?.revision).toBe(1);
    host.start();
    expect(await resultOf(id)).toBe("succeeded");
  });
});

test("a release stays if the host of its database's volume is lost for longer than the timeout", async () => {
  const version = { ...SECOND_VERSION, databaseTag: 2 };
  const host = await hostOfTask(DATABASE, 1);
  const id = world.clients.deploy(version);
  await world.until(() => world.cluster.view.serviceByName(DATABASE)?.revision === 2);
  await reboot(host, 150_000);
  expect(await resultOf(id)).toBe("failed");
  expect(messageOf(id)).toContain(`Nothing was undone, because db waits for host ${host.name}`);
  await world.deployWithoutFaults(version);
});

/** The history after the first release. */
function outcomes(): string[] {
  return releasesOf(world.cluster.view, STACK)
    .slice(1)
    .map(({ Outcome, RollbackOf }) => (RollbackOf ? `${Outcome} to ${RollbackOf}` : Outcome));
}

async function loseOutsideDatabase(forMs: number): Promise<void> {
  world.context.isOutsideDatabaseUp = false;
  await world.advance(forMs);
  world.context.isOutsideDatabaseUp = true;
}

describe("a database outside the cluster fails during the watch", () => {
  test.each([
    [28_000, ["succeeded"]],
    [120_000, ["succeeded", "succeeded to 1", "succeeded to 2"]],
  ])("after %i ms of that, a good release is live and has not failed", async (forMs, history) => {
    await world.deployWithoutFaults(SECOND_VERSION);
    await world.advance(5_000);
    await loseOutsideDatabase(forMs);
    await world.awaitOperations();
    expect(outcomes()).toEqual(history);
  });

  test("a bad release gets one more try, and is then undone for good", async () => {
    world.clients.deploy({ ...SECOND_VERSION, migrationTag: 1, defect: "web-breaks-a-page" });
    await world.until(() => outcomes().length > 0);
    await loseOutsideDatabase(120_000);
    await world.until(() => outcomes()[2]?.startsWith("failed") === true);
    await loseOutsideDatabase(120_000);
    await world.awaitOperations();
    expect(outcomes()).toEqual(["failed", "succeeded to 1", "failed to 2", "succeeded to 3"]);
  });

  test("the release stays undone if a user has chosen the former version meanwhile", async () => {
    await world.deployWithoutFaults(SECOND_VERSION);
    await loseOutsideDatabase(120_000);
    world.clients.rollBack(1);
    await world.awaitOperations();
    expect(outcomes()).toEqual(["failed", "succeeded to 1"]);
  });
});

test.each<[string, () => Promise<unknown>]>([
  ["fails during the deployment", () => Promise.resolve(world.clients.deploy(SECOND_VERSION))],
  ["recovers during the undo", () => world.deployWithoutFaults(SECOND_VERSION)],
])(
  "if a database outside the cluster %s, a problem says how to get the good release back",
  async (_, deploy) => {
    const { cluster, context } = world;
    await deploy();
    context.isOutsideDatabaseUp = false;
    await world.until(() => outcomes()[0] === "failed");
    context.isOutsideDatabaseUp = true;
    await world.awaitOperations();
    expect(outcomes()).toEqual(["failed", "succeeded to 1"]);
    const problems = () =>
      findUndoneReleases({ view: cluster.view, nowMs: cluster.nowMs, absentManagers: new Map() });
    expect(problems()[0]?.remedy).toMatch(/cause was outside.* deploy the same files again/);
    await world.deployWithoutFaults(SECOND_VERSION);
    expect(problems()).toEqual([]);
  },
);

test("a release that fails by itself is not tried again", async () => {
  world.clients.deploy({ ...SECOND_VERSION, defect: "web-breaks-a-page" });
  await world.awaitOperations();
  expect(outcomes()).toEqual(["failed", "succeeded to 1"]);
});

test("a release that fails most requests from its start serves for less than 15 s", async () => {
  const { cluster, context } = world;
  const isServing = (): boolean =>
    runningTasks(context, "shop_web").some((task) => task.revision === 2 && isServingTask(task));
  await world.advance(10_000);
  world.clients.deploy({ ...SECOND_VERSION, defect: "web-breaks-most-pages" });
  await world.until(isServing);
  const sinceMs = cluster.nowMs;
  await world.until(() => !isServing());
  expect(cluster.nowMs - sinceMs).toBeLessThan(15_000);
  expect(await resultOf("deploy-2")).toBe("succeeded");
  expect(outcomes()).toEqual(["failed", "succeeded to 1"]);
});

test("the old tasks serve again if a version crashes just after it has become ready", async () => {
  const { context } = world;
  const former = runningTasks(context, "shop_web");
  const id = world.clients.deploy({ ...SECOND_VERSION, defect: "web-crashes-when-ready" });
  expect(await resultOf(id)).toBe("failed");
  expect(runningTasks(context, "shop_web").map((task) => task.id)).toEqual(
    former.map((task) => task.id),
  );
});

test("a deployment without a client waits for the database's host for longer than a lease lasts", async () => {
  const id = world.clients.deploy({ ...SECOND_VERSION, databaseTag: 2 });
  await reboot(await hostOfTask(DATABASE, 2), DEPLOYMENT_LEASE.durationMs + 5_000);
  expect(await resultOf(id)).toBe("succeeded");
});

test("a migration whose host stays lost completes on another one", async () => {
  const id = world.clients.deploy(SECOND_VERSION);
  cutPower(await hostOfTask(MIGRATION, 2));
  expect(await resultOf(id)).toBe("succeeded");
});

test("the next attempt of a failed migration waits for the update of its database", async () => {
  const { cluster, context } = world;
  const failing = world.clients.deploy({ ...SECOND_VERSION, defect: "migrate-fails" });
  await hostOfTask(MIGRATION, 2);
  void cluster.consensus.update((tx) => requestCancellation(tx, failing));
  await world.until(() => runningTasks(context, MIGRATION).length === 0);
  // The pull of the database's image outlasts the restart delay, and an attempt outlasts the pull.
  for (const { engine } of context.workers) {
    const { behaviourOf } = engine;
    engine.behaviourOf = (run) => {
      const image = run.template.template.ContainerSpec?.Image;
      return {
        ...behaviourOf(run),
        ...(image === "db:3" && { prepareMs: 15_000 }),
        ...(image === "migrate-fails:2" && { endsAfterMs: 20_000 }),
      };
    };
  }
  const id = world.clients.deploy({ ...FIRST_VERSION, tag: 3, databaseTag: 3 });
  expect(await resultOf(id)).toBe("succeeded");
});

test("a deployment waits for routers that restart", async () => {
  const id = world.clients.deploy(SECOND_VERSION);
  const { context } = world;
  await hostOfTask("shop_web", 2);
  await world.until(() => {
    for (const task of runningTasks(context, ROUTER_SERVICE))
      context.worker(task.nodeId)?.engine.end(task.id, 137);
    return currentLease(context.view) === undefined;
  }, 20_000);
  expect(await resultOf(id)).toBe("succeeded");
});

test("a cancellation takes a route back from a service that no router has tried", async () => {
  const { consensus, store } = world.cluster;
  const owner = () => routeOwners(store.committed, STACK).get(ADDRESS);
  const id = world.clients.deploy({ ...SECOND_VERSION, webName: "site" });
  const switched = new Promise<void>((resolve) => {
    store.watch(() => {
      if (owner() === "shop_site") resolve();
    });
  });
  void switched.then(() => consensus.update((tx) => requestCancellation(tx, id)));
  expect(await resultOf(id)).toBe("cancelled");
  expect(owner()).toBe("shop_web");
});

test("a moved route is not blamed if its database's host is lost just before it is tried", async () => {
  const { store } = world.cluster;
  const host = await hostOfTask(DATABASE, 1);
  const id = world.clients.deploy({ ...SECOND_VERSION, webName: "site" });
  let stageOfSwitch: number | undefined;
  let powerOn: (() => void) | undefined;
  store.watch(() => {
    const { stage = 0 } = findOperation(store.committed, id)?.deployment ?? {};
    if (routeOwners(store.committed, STACK).get(ADDRESS) === "shop_site") stageOfSwitch ??= stage;
    if (stage > (stageOfSwitch ?? Infinity)) powerOn ??= cutPower(host);
  });
  await world.until(() => powerOn !== undefined);
  await world.advance(20_000);
  powerOn!();
  expect(await resultOf(id)).toBe("succeeded");
});
