/** Address jobs with the real orchestrator and scheduler, in simulated time. */
import { expect, onTestFinished, test } from "vitest";

import { lostAddresses } from "../../manager/features/drill/core/lost-addresses.js";
import { notificationOf } from "../../manager/features/notifications/core/notification.js";
import { oneOffSpec } from "../../manager/features/one-off/core/one-off-spec.js";
import { addressJobKeeper } from "../../manager/features/routes/address-jobs/address-job-keeper.js";
import { showAddressJobs } from "../../manager/features/routes/show-address-jobs.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import { jobEvents } from "../../manager/monitoring/events/core/job-events.js";
import type { Task } from "../../shared/model/task.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { addressJob, ROUTER_STAND_IN } from "../routes/address-job-specs.js";
import { sampleNode } from "../samples/objects.js";
import { testLogger } from "../setup/bug-watch.js";
import { World } from "./world.js";

const ADDRESSES = { n1: "192.0.2.1,2001:DB8:0::1", n2: "192.0.2.2", n3: "192.0.2.3" };
const ALL = "n1 n2 n3";

/** @param image see `hosts.ts` */
async function start(image = "once", StateFormat = STATE_FORMAT) {
  const world = await World.start("address jobs");
  const { clock, random, store } = world;
  const unhealthy = new Set<string>();
  const tasks = new Map<string, Task>();
  const notifications = new Set<string | undefined>();
  store.watch(({ events }) => {
    for (const event of events) {
      if (event.type === "task" && event.after?.run) tasks.set(event.after.id, event.after);
      const failures =
        event.type === "service"
          ? jobEvents(event).filter(({ action }) => action === "failed")
          : [];
      for (const one of failures) notifications.add(notificationOf(one, world.view)?.id);
    }
  });
  let term = new AbortController();
  const lead = (): void => {
    term.abort();
    term = new AbortController();
    const reportOf = (id: string) => (unhealthy.has(id) ? { unhealthy: "no peers" } : undefined);
    const context = { store, clock, random, reportOf, logger: testLogger };
    void runLoops([addressJobKeeper(context)], context, term.signal);
  };
  onTestFinished(() => {
    term.abort();
    return world.stop();
  });
  for (const [id, address] of Object.entries(ADDRESSES)) {
    const node = sampleNode({
      id,
      labels: { "skep.public-address": address },
      release: { StateFormat },
    });
    await world.change({ kind: "create-node", node });
  }
  lead();
  await world.createService(ROUTER_STAND_IN);
  await world.wait(1_000);
  await world.createService(addressJob(image));
  return {
    world,
    unhealthy,
    notifications,
    lead,
    tasks: () => [...tasks.values()],
    shown: () => showAddressJobs(world.view, undefined)[0],
    /** @returns the routers of each run that begins within this time */
    async runsWithin(seconds: number) {
      const before = tasks.size;
      await world.wait(seconds * 1_000);
      return [...tasks.values()]
        .slice(before)
        .map(({ environment }) => environment?.[0]?.split("=")[1]);
    },
  };
}

async function setState(world: World, name: string, state: "down" | "ready"): Promise<void> {
  const { id: nodeId, status } = world.node(name);
  if (state === "down") world.hosts.disconnect(nodeId);
  else world.hosts.reconnect(nodeId);
  await world.change({ kind: "observe-node", nodeId, status: { ...status, state } });
}

test("a job runs once with the routers' addresses, and then nothing is written", async () => {
  const job = await start();
  expect(await job.runsWithin(0.5)).toEqual([ALL]);
  expect(job.shown()).toMatchObject({ State: "applying", Applied: [] });
  await job.world.wait(2_200);
  expect(job.tasks()[0]?.environment?.slice(1)).toEqual([
    "SKEP_ROUTER_IPV4=192.0.2.1 192.0.2.2 192.0.2.3",
    "SKEP_ROUTER_IPV6=2001:db8::1",
  ]);
  expect(job.shown()).toMatchObject({ State: "applied", Applied: { length: 4 }, Problems: [] });
  const { sequence } = job.world.view;
  job.lead();
  await job.world.wait(30_000);
  expect(job.world.view.sequence).toBe(sequence);
  await job.world.change({ kind: "remove-service", serviceId: job.world.service("dns").id });
  await job.world.wait(100);
  expect(job.world.view.records()).toEqual([]);
});

test("a router leaves at once, and each return takes longer, also under a new leader", async () => {
  const job = await start();
  await job.world.wait(2_200);
  for (const delay of [10, 20, 40]) {
    job.unhealthy.add("n2");
    expect(await job.runsWithin(0.6)).toEqual(["n1 n3"]);
    job.unhealthy.clear();
    job.lead();
    expect(await job.runsWithin(delay - 1)).toEqual([]);
    expect(job.shown()?.Problems).toEqual(["waiting for n2 to stay healthy"]);
    expect(await job.runsWithin(4)).toEqual([ALL]);
  }
});

test("without a healthy router not even a changed job runs, and the first one is not delayed", async () => {
  const job = await start();
  await job.world.wait(2_200);
  for (const id of Object.keys(ADDRESSES)) job.unhealthy.add(id);
  await job.world.updateService("dns", () => addressJob("once:latest"));
  expect(await job.runsWithin(30)).toEqual([]);
  expect(job.shown()).toMatchObject({ State: "waiting", Applied: { length: 4 } });
  job.unhealthy.delete("n3");
  expect(await job.runsWithin(1)).toEqual(["n3"]);
});

test("a changed template and a rollback apply again, but not while the job is suspended", async () => {
  const job = await start();
  await job.world.wait(2_200);
  await job.world.updateService("dns", () => addressJob("once:latest"));
  expect(await job.runsWithin(3)).toEqual([ALL]);
  await job.world.rollBack("dns");
  expect(await job.runsWithin(3)).toEqual([ALL]);
  await job.world.updateService("dns", () =>
    addressJob("once", { "skep.schedule.suspended": "1" }),
  );
  job.unhealthy.add("n1");
  expect(await job.runsWithin(3)).toEqual([]);
  await job.world.updateService("dns", () => addressJob("once"));
  expect(await job.runsWithin(3)).toEqual(["n2 n3"]);
});

test("failures are retried with back-off on another node, and notified once for each cause", async () => {
  const job = await start("crash");
  expect(await job.runsWithin(30)).toHaveLength(5);
  job.lead();
  expect(await job.runsWithin(30)).toHaveLength(1);
  const nodes = job.tasks().map(({ nodeId }) => nodeId);
  expect(nodes.filter((id, at) => id === nodes[at - 1])).toEqual([]);
  expect(job.notifications.size).toBe(new Set(nodes).size);
  expect(job.shown()).toMatchObject({
    State: "failing",
    Problems: [expect.stringContaining("run 6 failed: task: non-zero exit (1)")],
  });
  job.unhealthy.add("n1");
  expect(await job.runsWithin(1)).toEqual(["n2 n3"]);
});

test("the only eligible node gets the retries", async () => {
  const job = await start("crash");
  for (const id of ["n2", "n3"]) await setState(job.world, id, "down");
  await job.world.wait(20_000);
  expect(job.tasks().filter(({ status }) => status.state === "failed").length).toBeGreaterThan(2);
});

test("a run that hangs is replaced when it is outdated, and otherwise times out", async () => {
  const job = await start("hangs");
  await job.world.wait(1_000);
  job.unhealthy.add("n1");
  expect(await job.runsWithin(3)).toEqual([]);
  expect(await job.runsWithin(3)).toEqual(["n2 n3"]);
  const [first, second] = job.tasks();
  expect(second?.ranAtMs).toBeGreaterThan(first!.status.atMs);
  expect(await job.runsWithin(115)).toEqual([]);
  expect(await job.runsWithin(10)).toEqual(["n2 n3"]);
  expect(job.tasks()[2]?.nodeId).not.toBe(second?.nodeId);
});

test("a run on a lost host delays nothing, and is overwritten until it is known to have ended", async () => {
  const job = await start();
  await job.world.wait(500);
  const lost = job.tasks()[0]!.nodeId!;
  const others = Object.keys(ADDRESSES)
    .filter((id) => id !== lost)
    .join(" ");
  job.unhealthy.add(lost);
  await setState(job.world, lost, "down");
  expect(await job.runsWithin(0.1)).toEqual([others]);
  expect(await job.runsWithin(22)).toEqual([others, others]);
  await setState(job.world, lost, "ready");
  expect(await job.runsWithin(1)).toEqual([others]);
  expect(await job.runsWithin(120)).toEqual([]);
});

test("a private address is left out unless a label names it", async () => {
  const job = await start();
  await job.world.wait(2_200);
  const { id: nodeId, spec } = job.world.node("n2");
  await job.world.change({ kind: "update-node", nodeId, spec: { ...spec, Labels: {} } });
  expect(await job.runsWithin(3)).toEqual(["n1 n3"]);
  expect(job.shown()?.Problems.join()).toContain("no public address is known for n2");
});

test("no node of an earlier release gets a run, because it would drop the addresses", async () => {
  const job = await start("once", 8);
  await job.world.wait(2_200);
  expect(job.tasks()[0]?.status.error).toContain("release of Skep without address jobs");
});

test("a one-off command of the job gets the addresses too, and is refused without any", async () => {
  const { unhealthy, world } = await start();
  await world.wait(100);
  const service = world.service("dns");
  const spec = () => oneOffSpec(world.view, service.id, { Service: "dns" }, { service, slot: 1 });
  expect(spec().TaskTemplate?.ContainerSpec?.Env).toContain(`SKEP_ROUTER_NODES=${ALL}`);
  for (const id of Object.keys(ADDRESSES)) unhealthy.add(id);
  await world.wait(1_000);
  expect(spec).toThrow("no healthy router has a public address");
});

test("a corrected job is not shown with the failure of its former version", async () => {
  const job = await start("crash");
  await job.world.wait(10_000);
  await job.world.updateService("dns", () => addressJob("once"));
  expect(job.shown()).toMatchObject({ State: "applying", Problems: [] });
  expect(await job.runsWithin(0.6)).toEqual([ALL]);
  expect(job.shown()).toMatchObject({ State: "applying", Problems: [] });
});

test.each([
  ["once", {}, [], "fails-over", "the job dns removes it"],
  ["crash", {}, [], "lost", "the job dns is failing"],
  ["once", { "skep.schedule.suspended": "true" }, [], "lost", "the job dns is suspended"],
  ["once", {}, ["node.hostname==n2"], "lost", "the job dns has no node left"],
])("a drill knows the job %s %j %j", async (image, labels, Constraints, Outcome, Reason) => {
  const { world } = await start();
  const spec = addressJob(image, labels);
  const TaskTemplate = { ...spec.TaskTemplate, Placement: { Constraints } };
  await world.updateService("dns", () => ({ ...spec, TaskTemplate }));
  await world.wait(10_000);
  expect(lostAddresses(world.view, [world.node("n2")], { hasQuorum: true })).toEqual([
    { Address: ADDRESSES.n2, Outcome, Reason },
  ]);
});
