import { beforeEach, describe, expect, test, vi } from "vitest";

import type { EngineHealth } from "../../shared/model/engine-health.js";
import type { ServiceId, TaskId } from "../../shared/model/ids.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { SimulatedEngine } from "../../test/sim/simulated-engine.js";
import { EngineMonitor } from "./engine-monitor.js";

const NEVER = new AbortController().signal;
/** Covers one operation of the simulated engine and one retry. */
const SOON_MS = 600;

let clock: ManualClock;
let engine: SimulatedEngine;
let watch: EngineMonitor;
let stop: AbortController;
let ended: Promise<unknown>;
/** The reported events with their times; `resync`: all tasks were inspected. */
let events: string[];

beforeEach(() => {
  clock = new ManualClock();
  const faults = { lostAnswersPerMille: 0, refusalsPerMille: 0 };
  engine = new SimulatedEngine(clock, seededRandom("engine"), faults);
  events = [];
  stop = new AbortController();
  watch = new EngineMonitor({
    engine,
    clock,
    random: seededRandom("monitor"),
    logger: silentLogger,
    resync: async (signal) => {
      await engine.list(signal);
      events.push("resync");
    },
    taskChanged: (taskId) => void events.push(`inspect ${taskId}`),
    onHealth: (health) => void events.push(textOf(health)),
  });
});

function begin(): void {
  ended = watch.run(stop.signal).catch((cause: unknown) => cause);
}

function textOf(health: EngineHealth): string {
  return health.kind === "answers" ? "answers" : `away: ${health.reason}`;
}

async function running(id: string): Promise<TaskId> {
  const taskId = id as TaskId;
  const serviceId = "web" as ServiceId;
  const service = { serviceId, revision: 1, serviceName: "web", serviceLabels: {} };
  const template = { ...service, template: {} };
  const run = { taskId, serviceId, slot: 1, template, hostPorts: [] };
  const made = engine.prepare(run, NEVER).then(() => engine.start(taskId, NEVER));
  await clock.advance(200);
  await made;
  return taskId;
}

describe("an available engine", () => {
  test("is inspected completely once, and then by its events", async () => {
    begin();
    await clock.advance(SOON_MS);
    const taskId = await running("a");
    engine.end(taskId, 1);
    await clock.advance(60_000);
    expect(events).toEqual(["resync", "answers", "inspect a"]);
    expect(watch.health).toEqual({ kind: "answers" });
  });

  test("leaves no timer when monitoring ends", async () => {
    begin();
    await clock.advance(SOON_MS);
    stop.abort(new Error("the daemon is stopped"));
    await clock.advance(SOON_MS);
    expect(await ended).toMatchObject({ message: "the daemon is stopped" });
    expect(clock.pending).toBe(0);
  });
});

describe("an engine that closes its connections", () => {
  test("is unavailable at once, and inspected completely when it returns", async () => {
    begin();
    await clock.advance(10_000);
    engine.disconnect();
    await clock.advance(1);
    expect(events.slice(2)).toEqual(["away: the engine went away"]);
    await clock.advance(10_000);
    expect(events.slice(3)).toEqual(["away: simulated: engine away"]);
    engine.reconnect();
    await clock.advance(SOON_MS);
    expect(events.slice(4)).toEqual(["resync", "answers"]);
  });
});

describe("an engine that hangs", () => {
  test("is unavailable after an unanswered ping, but not for a slow response", async () => {
    begin();
    await clock.advance(10_000);
    engine.hang();
    await clock.advance(2_500);
    engine.reconnect();
    await clock.advance(10_000);
    expect(events).toEqual(["resync", "answers"]);
    engine.hang();
    await clock.advance(5_500);
    expect(events.slice(2)).toEqual(["away: the engine did not answer within 3000 ms"]);
    await clock.advance(60_000);
    expect(events).toHaveLength(3);
    engine.reconnect();
    await clock.advance(SOON_MS);
    expect(events.slice(3)).toEqual(["resync", "answers"]);
  });

  test("from the start is reported as soon as it is detected", async () => {
    engine.hang();
    begin();
    const answered = watch.waitForFirstResult(1_000, NEVER).then(() => clock.nowMs());
    await clock.advance(8_000);
    expect(await answered).toBe(1_000);
    expect(events[0]).toMatch(/^away: the engine did not answer/);
  });
});

test("an engine whose every ping takes 4 s is unavailable only once", async () => {
  engine.ping = (signal) => clock.sleep(4_000, signal);
  begin();
  await clock.advance(60_000);
  expect(events.filter((event) => event.startsWith("away"))).toHaveLength(1);
  expect(watch.health).toEqual({ kind: "answers" });
});

test("waiting for the first response ends with it", async () => {
  begin();
  const answered = watch.waitForFirstResult(1_000, NEVER).then(() => clock.nowMs());
  await clock.advance(2_000);
  expect(await answered).toBeLessThan(200);
});

test("after a system error, the engine is away until the next attempt", async () => {
  vi.spyOn(engine, "list").mockRejectedValueOnce(new Error("spawn ENOMEM"));
  begin();
  await clock.advance(2 * SOON_MS);
  expect(events).toEqual([
    "away: skepd itself failed while it checked the engine: spawn ENOMEM",
    "resync",
    "answers",
  ]);
});

test("a bug ends monitoring", async () => {
  const bug = new TypeError("a bug of ours");
  engine.describe = () => Promise.reject(bug);
  engine.events = () => {
    throw bug;
  };
  begin();
  await clock.advance(SOON_MS);
  expect(await ended).toBe(bug);
});

test("the engine is checked every few seconds, also while it is away", async () => {
  begin();
  await clock.advance(20_000);
  expect(watch.checkAgeMs).toBeLessThan(5_000);
  engine.disconnect();
  await clock.advance(20_000);
  expect(watch.checkAgeMs).toBeLessThan(5_000);
  stop.abort();
  await ended;
  await clock.advance(20_000);
  expect(watch.checkAgeMs).toBeGreaterThanOrEqual(20_000);
});
