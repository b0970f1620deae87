// Primaries from the flags and Compose files to the state of hosts and to what commands report.
import { afterEach, beforeEach, expect, test } from "vitest";

import { NotificationLog } from "../../manager/features/notifications/notification-log.js";
import { EventLog } from "../../manager/monitoring/events/event-log.js";
import { NodeNetworksIndex } from "../../manager/networks/state/core/node-networks.js";
import { FEATURES } from "../../node/features.js";
import { rankedRole } from "../../shared/model/primary.js";
import type { TaskRole } from "../../shared/model/task.js";
import { NameIndex } from "../../worker/network/dns/core/dns-answers.js";
import { dnsState } from "../../worker/network/dns/core/dns-state.js";
import { formerPrimaries } from "../../worker/network/resets/core/former-primaries.js";
import { SimulatedSwarm } from "../setup/simulated-swarm.js";
import { ADD_OLD_MANAGER } from "../store/old-manager.js";
import { change } from "../store/writes.js";

const CREATE = "service create --detach --no-resolve-image --network back";
const CHECK = "--primary-cmd check";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  await swarm.skep("network create --driver overlay back");
});
afterEach(() => swarm[Symbol.asyncDispose]());

const pass = (ms: number) => swarm.clock.sleep(ms, new AbortController().signal);

async function createDb(flags = CHECK): Promise<void> {
  const members = "--replicas 3 --hostname db-{{.Task.Slot}} --mount source=data,target=/data";
  expect((await swarm.skep(`${CREATE} --name db ${members} ${flags} v1`)).status).toBe(0);
  await pass(1_000);
}

function taskOf(slot: number) {
  const tasks = swarm.api.store.committed.tasks();
  return tasks.find((task) => task.slot === slot && task.status.state === "running")!;
}

/** `1:standby 2:primary` are reports of agents, `1:down 1:ready` the states of a slot's node. */
async function happen(steps: string): Promise<void> {
  for (const [slot, what] of steps.split(" ").map((step) => step.split(":"))) {
    const task = taskOf(Number(slot));
    if (what === "down" || what === "ready" || what === "disconnected")
      await swarm.report(
        swarm.api.store.committed.node(task.nodeId!)!.description!.Hostname!,
        {},
        what,
      );
    else
      await swarm.api.store.update((tx) => {
        const reported = { claim: what, ...(what !== "primary" && { detail: "no" }) } as TaskRole;
        const status = { ...task.status, role: rankedRole(tx.view, task, reported) };
        tx.apply({ kind: "observe-task", taskId: task.id, status });
      });
  }
}

/** As the host of slot 3 has it. */
const hostState = () => {
  const index = new NodeNetworksIndex(swarm.api.store.committed);
  index.update(swarm.api.store.committed);
  return index.of(taskOf(3).nodeId!)!;
};

function lookUp(name: string) {
  const state = dnsState(
    hostState(),
    new Map([[taskOf(3).id, { namespace: "programmed", resolvers: [] }]]),
  );
  return new NameIndex(state).answer(state.clients[0]!.addresses[0]!, { name, type: "A" }, 0);
}

function slotsOf(addresses: readonly string[]): number[] {
  return [1, 2, 3].filter((slot) =>
    taskOf(slot).addresses!.some((one) => addresses.includes(one.addresses[0]!)),
  );
}

function reachedBy(name: string): number[] {
  const answer = lookUp(name);
  if (answer.kind !== "addresses") throw new Error(`${name}: ${answer.kind}`);
  const services = hostState().networks.flatMap((network) => network.services);
  return slotsOf(
    services.find(({ vips }) => vips.includes(answer.addresses[0]!))?.backends ?? answer.addresses,
  );
}

function routedSlots(): number[] {
  const endpoints = hostState().networks.flatMap((network) => network.endpoints);
  return slotsOf(endpoints.flatMap(({ addresses, routed }) => (routed ? addresses : [])));
}

test.each([
  ["a promotion supersedes a claim", "1:primary 2:standby 2:primary", [2]],
  ["a claim from the start yields", "1:primary 2:primary", [1]],
  ["but not to a task without an agent", "1:primary 1:disconnected 2:primary", [2]],
  ["a lost host has no primary", "1:primary 1:down", []],
  ["its claim returns with it", "1:primary 1:down 1:ready", [1]],
  ["unless there is a successor", "1:primary 1:down 2:primary 1:ready 1:primary", [2]],
  ["a thawed primary stays behind", "1:primary 1:unresponsive 2:primary 1:primary", [2]],
  ["a second promotion counts", "1:primary 2:standby 2:primary 1:standby 1:primary", [1]],
])("%s", async (_name, steps, slots) => {
  await createDb();
  await happen(steps);
  expect(reachedBy("db")).toEqual(slots);
});

test("the service's own name takes its routes along, and only the former primary is reset", async () => {
  await createDb(`${CHECK} --route db.test:80`);
  await happen("1:primary 2:standby");
  const before = hostState();
  await happen("2:primary");
  expect([reachedBy("tasks.db"), reachedBy("db-1"), routedSlots()]).toEqual([[1, 2, 3], [1], [2]]);
  const { aliased, routed } = formerPrimaries(before, hostState());
  expect([slotsOf(aliased[0]!.backends), slotsOf(routed)]).toEqual([[1], [1]]);
  expect(formerPrimaries(hostState(), hostState()).aliased).toEqual([]);
  expect(slotsOf(formerPrimaries(undefined, hostState()).aliased[0]!.backends)).toEqual([1, 3]);
  expect((await swarm.skep("service ps db")).stdout).toMatch(
    /db\.1 .*\(superseded\).*\n.*db\.2 .*\(primary\)/,
  );
});

test.each(["vip", "dnsrr"])(
  "an additional alias has a stable address of its own (%s)",
  async (mode) => {
    await createDb(`${CHECK} --primary-alias RW --endpoint-mode ${mode} --route db.test:80`);
    const address = lookUp("rw");
    expect(reachedBy("rw")).toEqual([]);
    await happen("2:primary");
    expect([reachedBy("rw"), reachedBy("db"), routedSlots()]).toEqual([[2], [1, 2, 3], [1, 2, 3]]);
    const before = hostState();
    await happen("2:standby");
    const { aliased, routed } = formerPrimaries(before, hostState());
    expect(address).toEqual({ kind: "addresses", addresses: aliased[0]!.vips });
    expect(routed).toEqual([]);
  },
);

test("while an update adds the check, the tasks without it keep the name", async () => {
  await createDb("--update-delay 1h");
  await swarm.skep(`service update --detach ${CHECK} db`);
  await pass(10_000);
  const [unchecked, updated] = [1, 2].map((revision) =>
    [1, 2, 3].filter((slot) => taskOf(slot).revision === revision),
  );
  expect(unchecked).toHaveLength(2);
  expect(reachedBy("db")).toEqual(unchecked);
  await happen(`${updated![0]}:primary`);
  expect(reachedBy("db")).toEqual(updated);
});

test("a host name tells a lost host from a task that stops, and is not forwarded", async () => {
  await createDb();
  await happen("1:down");
  swarm.hosts.disconnect(taskOf(2).nodeId!);
  await swarm.api.store.update((tx) =>
    tx.apply({ kind: "want-task", taskId: taskOf(2).id, desired: "shutdown" }),
  );
  const kinds = ["db-1", "db-1.back", "db-2", "db-4"].map((name) => lookUp(name).kind);
  expect(kinds).toEqual(["unknown", "unknown", "nothing", "forward"]);
});

test("a change is notified at once, and no or several primaries once after a minute", async () => {
  const [{ store }, clock] = [swarm.api, swarm.clock];
  const log = new NotificationLog(new EventLog({ store, clock, features: FEATURES }), store, clock);
  await createDb();
  for (const steps of ["1:primary", "2:primary", "2:standby 1:standby", "3:standby"]) {
    await happen(steps);
    await pass(61_000);
  }
  expect(log.after({ sequence: 0 }).map(({ message }) => message)).toEqual([
    expect.stringContaining("The primary of db is now on "),
    "Service db: db leads to the primary db.1, and the role is also claimed by db.2",
    "Service db: no task is the primary (db.1: no)",
  ]);
});

test("settings without their effect are refused, or get a warning", async () => {
  await createDb(`${CHECK} --primary-alias rw`);
  await swarm.report("n1", { Release: { Version: "0.3.0", StateFormat: 8 } });
  for (const [flags, text] of [
    ["a --primary-path /primary", "needs a port"],
    ["a --primary-alias b", "needs a check"],
    [`a ${CHECK} --primary-alias example.com`, "without dots"],
    [`a ${CHECK} --primary-interval 10ms`, "from 100ms"],
    [`a ${CHECK} --primary-alias db`, "the name db would lead to the primary of a and also to db"],
    ["rw", "the name rw would lead to the primary of db and also to rw"],
    [`a ${CHECK} --mode replicated-job`, "of a job is ignored"],
    [`b ${CHECK} --endpoint-mode dnsrr`, "dnsrr is ignored"],
    [`c ${CHECK}`, "on n1, a primary is not found"],
  ] as const)
    expect((await swarm.skep(`${CREATE} --name ${flags} v1`)).stderr).toContain(text);
  await change(swarm.api.store, ADD_OLD_MANAGER);
  expect((await swarm.skep(`${CREATE} --name d ${CHECK} v1`)).stderr).toContain("every manager");
});

test("a deployment, and what depends on the service, waits for the primary", async () => {
  const db = "{ image: v1, x-primary: { path: /primary, port: 8008, interval: 250ms, alias: db } }";
  const web = "{ image: v1, depends_on: { db: { condition: service_healthy } } }";
  const deploy = () =>
    swarm.deploy(`services: { db: ${db}, web: ${web} }`, "--detach=false --timeout 20s");
  const { status, stderr, stdout } = await deploy();
  expect(status).toBe(1);
  expect(stdout + stderr).toContain("no task is the primary yet");
  expect(swarm.api.store.committed.serviceByName("shop_web")).toBeUndefined();
  await happen("1:primary");
  expect((await deploy()).status).toBe(0);
});

const updateOfDb = () => swarm.api.store.committed.serviceByName("db")!.update;

async function updateToStandbys(flags: string): Promise<void> {
  await createDb();
  await swarm.skep(`service update --detach --primary-cmd other ${flags} db`);
  await pass(30_000);
  await happen("1:standby 2:standby 3:standby");
  await pass(60_000);
  expect(updateOfDb()?.state).toBe("updating");
}

test("an update completes as soon as there is a primary", async () => {
  await updateToStandbys("--update-monitor 40s");
  await happen("2:primary");
  await pass(1_000);
  expect(updateOfDb()?.state).toBe("completed");
});

test("an update does not complete while several tasks claim the role", async () => {
  await updateToStandbys("--update-monitor 40s");
  await swarm.api.store.update((tx) => {
    for (const { id, status } of [taskOf(1), taskOf(2)]) {
      const role = { claim: "primary", rank: 1 } as const;
      tx.apply({ kind: "observe-task", taskId: id, status: { ...status, role } });
    }
  });
  await pass(180_000);
  expect(updateOfDb()?.message).toBe("update paused because several tasks claim to be the primary");
});

test.each([
  ["pause", "paused"],
  ["continue", "paused"],
  ["rollback", "rolled back"],
])("an update that leaves no primary fails (%s)", async (action, result) => {
  await updateToStandbys(`--update-monitor 40s --update-failure-action ${action}`);
  await pass(180_000);
  expect(updateOfDb()?.message).toBe(`update ${result} because no task is the primary: no`);
});

test.each(["db", "--to 1 db"])("rollback %s does not take another service's name", async (args) => {
  await createDb(`${CHECK} --primary-alias rw`);
  await swarm.skep("service update --detach --primary-alias main db");
  await swarm.skep(`${CREATE} --name rw v1`);
  expect((await swarm.skep(`service rollback --detach ${args}`)).stderr).toContain("also to rw");
});

test("an automatic rollback does not take another service's name either", async () => {
  await createDb(`${CHECK} --primary-alias rw`);
  const flags = "--update-failure-action rollback --update-delay 1m --no-resolve-image";
  await swarm.skep(`service update --detach ${flags} --primary-alias main --image crash db`);
  await swarm.skep(`${CREATE} --name rw v1`);
  await pass(30_000);
  expect(updateOfDb()?.message).toMatch(/^update paused .* cannot be rolled back: .* also to rw/);
});

test("nor does the rollback of a stack, unless it removes that service", async () => {
  const back = "networks: { default: { name: back, external: true } }";
  const db = (alias: string) => `db: { image: v1, x-primary: { cmd: check, alias: ${alias} } }`;
  await swarm.deploy(`{ ${back}, services: { ${db("rw")} } }`, "-d");
  await swarm.deploy(`{ ${back}, services: { ${db("main")} } }`, "-d");
  await swarm.skep(`${CREATE} --name rw v1`);
  expect((await swarm.skep("rollback -p shop --plan 1")).stderr).toContain("also to rw");
  await swarm.skep("service rm rw");
  await swarm.deploy(`{ ${back}, services: { ${db("main")}, rw: { image: v1 } } }`, "-d");
  expect((await swarm.skep("rollback -p shop --plan 1")).stdout).toMatch(
    /remove service shop_rw\n.*update service shop_db/,
  );
});

test("canaries cannot try another alias, which all clients would get at once", async () => {
  await createDb(`${CHECK} --primary-alias rw --canary 1 --label skep.volumes.stay=false`);
  const update = (flags: string) => swarm.skep(`service update --detach ${flags} db`);
  expect((await update("--primary-alias main")).stderr).toContain("would lose the name rw at once");
  expect(await update("--primary-cmd other")).toMatchObject({ status: 0 });
  expect(await update("--primary-alias main --canary 0")).toMatchObject({ status: 0 });
});
