/** Damping, history, silences and notifications, with hosts that go down as the condition. */
import { afterEach, beforeEach, expect, test } from "vitest";

import {
  DAY_MS,
  DAY_NS,
  HOUR_MS,
  MINUTE_MS,
  MINUTE_NS,
  SECOND_MS,
} from "../../../shared/core/time.js";
import type { Problem, ProblemList } from "../../../shared/docker-api/problem.js";
import { SHUTS_DOWN } from "../../../shared/model/node.js";
import { REBOOT_KEY } from "../../../shared/records/reboot.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";
import { change } from "../../../test/store/writes.js";
import { NotificationLog } from "../../features/notifications/notification-log.js";
import { listRecords } from "../../store/records/core/read-records.js";
import { createRecord } from "../../store/records/write-records.js";
import { Damping } from "./core/damping.js";
import { planProblems } from "./core/plan-problems.js";

let swarm: SimulatedSwarm;
let log: NotificationLog;

beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
  log = new NotificationLog(swarm.api.events, swarm.api.store, swarm.clock);
  swarm.keepProblems();
  await swarm.clock.advance(MINUTE_MS);
});

afterEach(() => swarm[Symbol.asyncDispose]());

async function hostIs(state: "down" | "ready", forMs: number, message = ""): Promise<void> {
  const status = { state, message, address: "" };
  await change(swarm.api.store, { kind: "observe-node", nodeId: swarm.nodeId("n1"), status });
  await swarm.clock.advance(forMs);
}

function notified(): string[] {
  return log
    .after({ sequence: 0 })
    .filter(({ problem }) => problem !== undefined)
    .map(({ event }) => event.replace("problem.", ""));
}

async function list(): Promise<ProblemList> {
  return (await swarm.api.get("/skep/v1/problems")).json as ProblemList;
}

async function silence(reference: string, body: object): Promise<number> {
  return (await swarm.api.post(`/skep/v1/problems/${reference}/silence`, body)).status;
}

async function pinService(name = "db"): Promise<void> {
  await swarm.skep(
    `service create -d --no-resolve-image --name ${name} --constraint node.hostname==n1 app`,
  );
  await swarm.clock.advance(MINUTE_MS);
}

test("a condition is pending, opens, recovers, closes, and leaves the history after 30 days", async () => {
  await hostIs("down", 20 * SECOND_MS);
  expect(await list()).toMatchObject({ Open: [], Pending: [{ Kind: "node.down" }] });
  await swarm.clock.advance(20 * SECOND_MS);
  expect(await list()).toMatchObject({ Open: [{ Subject: { Name: "n1" } }], Pending: [] });
  await hostIs("ready", 20 * SECOND_MS);
  expect(await list()).toMatchObject({ Open: [{ Recovering: true }] });
  await swarm.clock.advance(20 * SECOND_MS);
  expect(notified()).toEqual(["opened", "closed"]);
  const [closed] = (await swarm.api.get("/skep/v1/problems/history")).json as Problem[];

  const records = listRecords(swarm.api.store.committed, "problem");
  const input = { records, silences: [], groups: new Map(), damping: new Damping([], 0) };
  const lastMs = Date.parse(closed!.ClosedAt!) + 30 * DAY_MS;
  expect(planProblems({ ...input, nowMs: lastMs })).toEqual([]);
  expect(planProblems({ ...input, nowMs: lastMs + 1 })).toMatchObject([{ kind: "forget" }]);
});

test("short absences and a reboot open nothing", async () => {
  for (let round = 0; round < 3; round++) {
    await hostIs("down", 20 * SECOND_MS);
    await hostIs("ready", MINUTE_MS);
  }
  await hostIs("down", 3 * MINUTE_MS, SHUTS_DOWN);
  await hostIs("down", 5 * SECOND_MS, "the engine does not answer");
  await hostIs("ready", MINUTE_MS);
  expect(notified()).toEqual([]);
});

test.each([
  ["drain", []],
  ["active", ["opened"]],
])(
  "after a reboot has stopped at a host, its outage as %s gives %j",
  async (availability, events) => {
    const Turn = { NodeID: swarm.nodeId("n1"), Availability: "active", Ready: {} } as const;
    const facts = { holder: "", renewals: 1, progress: { Done: [], Commands: {}, Turn } };
    await swarm.api.store.update((tx) =>
      createRecord(tx, { kind: "reboot", key: REBOOT_KEY, facts }),
    );
    await swarm.skep(`node update --availability ${availability} n1`);
    await hostIs("down", MINUTE_MS);
    expect(notified()).toEqual(events);
  },
);

test.each([
  [15 * SECOND_MS, ["opened"]],
  [50 * SECOND_MS, ["opened", "closed", "opened"]],
])("a host that comes and goes every %i ms is reported, but not each time", async (ms, events) => {
  for (let round = 0; round < 10; round++) {
    await hostIs("down", ms);
    await hostIs("ready", ms);
  }
  expect(notified()).toEqual(events);
});

test("an open problem costs no writes, not even for a new leader", async () => {
  await pinService();
  await hostIs("down", 2 * MINUTE_MS);
  const stored = listRecords(swarm.api.store.committed, "problem");
  expect(stored).toMatchObject([{ facts: { effectKeys: ["service.replicas/db"] } }]);
  swarm.keepProblems();
  await swarm.clock.advance(HOUR_MS);
  expect(listRecords(swarm.api.store.committed, "problem")).toEqual(stored);
  expect(notified()).toEqual(["opened"]);
});

test("a silence covers the return of its problem, which is reported again when the time is over", async () => {
  await hostIs("down", MINUTE_MS);
  expect(await silence("n1", { For: 10 * MINUTE_NS })).toBe(200);
  await hostIs("ready", MINUTE_MS);
  await hostIs("down", 8 * MINUTE_MS);
  expect((await list()).Open[0]).toHaveProperty("SilencedUntil");
  expect(notified()).toEqual(["opened"]);
  await swarm.clock.advance(2 * MINUTE_MS);
  expect((await list()).Open[0]).not.toHaveProperty("SilencedUntil");
  expect(notified()).toEqual(["opened", "opened"]);
});

test("a host can be silenced before its problem opens, which is reported when the time is over", async () => {
  expect((await swarm.skep("problem silence n1 --for 10m")).stdout).toMatch(
    /^n1 has no open problem. Its warnings are silenced until /,
  );
  await hostIs("down", 8 * MINUTE_MS);
  expect((await list()).Open[0]).toHaveProperty("SilencedUntil");
  expect(notified()).toEqual([]);
  await swarm.clock.advance(3 * MINUTE_MS);
  expect(notified()).toEqual(["opened"]);
  expect(listRecords(swarm.api.store.committed, "silence")).toEqual([]);
});

test("a silence in advance hides no outage", async () => {
  await pinService();
  expect((await swarm.skep("problem silence n1 --for 1d")).status).toBe(0);
  await hostIs("down", MINUTE_MS);
  expect(notified()).toEqual(["opened"]);
});

test.each(["before", "after"])(
  "a silence in advance can be ended %s its problem opens",
  async (when) => {
    await swarm.skep("problem silence n1 --for 1d");
    if (when === "after") await hostIs("down", MINUTE_MS);
    expect((await swarm.skep("problem unsilence n1")).status).toBe(0);
    await hostIs("ready", 2 * MINUTE_MS);
    await hostIs("down", MINUTE_MS);
    expect((await list()).Open[0]).not.toHaveProperty("SilencedUntil");
  },
);

test.each(["silence n9 --for 1d", "unsilence n1"])("`problem %s` finds nothing", async (line) => {
  expect((await swarm.skep(`problem ${line}`)).stderr).toContain("not found");
});

test("a silenced warning that becomes critical is reported", async () => {
  await hostIs("down", MINUTE_MS);
  expect(await silence((await list()).Open[0]!.ID.slice(0, 4), { For: DAY_NS })).toBe(200);
  await pinService();
  expect(notified()).toEqual(["opened", "escalated"]);
});

test("a silenced critical problem does not hide a further outage", async () => {
  await pinService();
  await hostIs("down", MINUTE_MS);
  await silence("n1", { For: DAY_NS });
  await pinService("cache");
  expect((await list()).Open.map(({ Subject }) => Subject.Name)).toEqual(["cache", "n1"]);
});

test("two nodes with one host name have a problem each", async () => {
  await hostIs("down", 0);
  await swarm.report("n2", { Hostname: "n1" }, "down");
  await swarm.clock.advance(MINUTE_MS);
  expect(notified()).toEqual(["opened", "opened"]);
});

test("a silence needs an open problem and a duration within the limit", async () => {
  await hostIs("down", MINUTE_MS);
  expect(await silence("n2", { For: DAY_NS })).toBe(404);
  for (const body of [{}, { For: -1 }, { For: 31 * DAY_NS }])
    expect(await silence("n1", body)).toBe(400);
});

test("under a leader of release 0.4.0 the list is refused, and not empty", async () => {
  await swarm.report("manager1", { Release: { Version: "0.4.0", StateFormat: 9 } });
  expect((await swarm.api.get("/skep/v1/problems")).json).toEqual({
    message: expect.stringContaining("does not look for problems") as string,
  });
});
