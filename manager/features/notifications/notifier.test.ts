/** Notifiers on one store and a manual clock, with real receivers. */
import { beforeEach, expect, onTestFinished, test } from "vitest";

import { FEATURES } from "../../../node/features.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { Problem } from "../../../shared/docker-api/problem.js";
import { Measurements } from "../../../shared/metrics/measurements.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { NodeState } from "../../../shared/model/node.js";
import { WEBHOOK_EVENTS } from "../../../shared/model/webhook.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { seededRandom } from "../../../shared/ports/random.js";
import type { Facts } from "../../../shared/records/record.js";
import { testLogger } from "../../../test/setup/bug-watch.js";
import { waitFor } from "../../../test/setup/wait-for.js";
import { ADD_OLD_MANAGER, migrateRecords } from "../../../test/store/old-manager.js";
import {
  createNode,
  createService,
  createTask,
  idOf,
  sampleCluster,
  sampleRevision,
  sampleService,
  sampleStatus,
} from "../../../test/store/samples.js";
import { change } from "../../../test/store/writes.js";
import { WebhookReceiver } from "../../../test/webhook-receiver.js";
import { EventLog } from "../../monitoring/events/event-log.js";
import { createMemoryStore } from "../../store/memory-store.js";
import { findRecord } from "../../store/records/core/read-records.js";
import { createRecord, removeRecord } from "../../store/records/write-records.js";
import type { Store } from "../../store/store.js";
import { Notifier } from "./notifier.js";

/** Records the delays, so that a test advances to the next request and no further. */
class RecordingClock extends ManualClock {
  readonly sleeps: number[] = [];

  override sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    this.sleeps.push(delayMs);
    return super.sleep(delayMs, signal);
  }
}

let clock: RecordingClock;
let store: Store;
let measurements: Measurements;

beforeEach(async () => {
  clock = new RecordingClock();
  ({ store } = createMemoryStore({ clock }));
  measurements = new Measurements();
  await change(store, { kind: "create-cluster", cluster: sampleCluster() });
});

/** @returns a function that makes this manager the leader, and returns one that deposes it */
function startManager(): () => () => Promise<void> {
  const options = {
    store,
    clock,
    random: seededRandom("jitter"),
    logger: testLogger,
    measurements,
  };
  const notifier = new Notifier(new EventLog({ store, clock, features: FEATURES }), options);
  return () => {
    const term = new AbortController();
    const ended = notifier.run({ signal: term.signal });
    const depose = (): Promise<void> => {
      term.abort();
      return ended;
    };
    onTestFinished(depose);
    return depose;
  };
}

async function addWebhook(name: string, given: Partial<Facts<"webhook">> = {}) {
  const receiver = await WebhookReceiver.start();
  onTestFinished(() => receiver[Symbol.dispose]());
  const cursor = { sequence: store.committed.sequence };
  const facts = { type: "json" as const, events: [...WEBHOOK_EVENTS], cursor, ...given };
  await store.update((tx) =>
    createRecord(tx, { kind: "webhook", key: name, facts, privateText: receiver.url }),
  );
  return receiver;
}

async function setNodes(state: NodeState, ...names: string[]): Promise<void> {
  for (const name of names) {
    const nodeId = idOf<NodeId>(name);
    if (store.committed.node(nodeId) === undefined)
      await change(store, createNode(name, { description: { Hostname: name } }));
    const status = { state, message: "", address: "" };
    await change(store, { kind: "observe-node", nodeId, status });
  }
}

function resultOf(name: string): string {
  const { result } = findRecord(store.committed, "webhook", name)?.facts ?? {};
  return result === undefined ? "none" : `${result.State}: ${result.Message}`;
}

/** Lets the sender make its next request, and store the result. @returns the delay before it */
async function nextAttempt(): Promise<number> {
  await waitFor(() => expect(clock.sleeps).not.toEqual([]));
  const delayMs = Math.max(...clock.sleeps.splice(0));
  const stored = new Promise<void>((resolve) => {
    const watch = store.watch(() => {
      watch.close();
      resolve();
    });
  });
  await clock.advance(delayMs);
  await stored;
  return delayMs;
}

async function counted(counter: "webhookDrops" | "webhookFailures"): Promise<number[]> {
  return (await measurements[counter].get()).values.map(({ value }) => value);
}

async function openProblem(): Promise<void> {
  const problem: Problem = {
    ID: "p1",
    Kind: "service.crashing",
    Subject: { Type: "service", Name: "web" },
    Severity: "critical",
    Since: "2026-01-01T00:00:00.000Z",
    Cause: "Service web keeps crashing: exit 1",
    Remedy: "Run `skep service rollback web`.",
    Effects: ["Route a.test fails: no task is ready"],
    Stacks: [],
    LastLines: ["`<!channel>", "    at main (app.js:1:1)"],
  };
  const facts = { problem, effectKeys: [], closesAfterMs: 0, hasBeenCritical: true };
  await store.update((tx) => createRecord(tx, { kind: "problem", key: problem.ID, facts }));
}

test("a chat that release 0.4.0 created for all events gets problems, with their remedy", async () => {
  startManager()();
  const events = WEBHOOK_EVENTS.filter((event) => !event.startsWith("problem."));
  await addWebhook("chosen", { events, hasAllEvents: false });
  const receiver = await addWebhook("ops", { type: "chat", events });
  await openProblem();
  await waitFor(() => expect(clock.sleeps).toEqual([SECOND_MS]));
  await nextAttempt();
  const lines = [
    "[ops] Critical: `Service web keeps crashing: exit 1`",
    "What to do: Run `skep service rollback web`.",
    "Effect: `Route a.test fails: no task is ready`",
    "Log: `'‹!channel›`",
  ];
  expect(receiver.bodies).toEqual([{ text: lines.join("\n") }]);
});

test("a problem does not wait while a storm is gathered", async () => {
  startManager()();
  const receiver = await addWebhook("ops");
  for (const name of ["a", "b"]) {
    await setNodes("down", name);
    await nextAttempt();
  }
  await setNodes("down", "c");
  await waitFor(() => expect(clock.sleeps).toEqual([4 * SECOND_MS]));
  clock.sleeps.length = 0;
  await openProblem();
  expect(await nextAttempt()).toBe(SECOND_MS);
  expect(receiver.messages.at(-1)).toBe("Critical: Service web keeps crashing: exit 1");
});

test("a webhook gets the events that it chose, from its creation on", async () => {
  startManager()();
  await setNodes("down", "early");
  const receiver = await addWebhook("ops", { events: ["node.up"] });
  await setNodes("ready", "early");
  await setNodes("down", "late");
  expect(await nextAttempt()).toBe(SECOND_MS);
  expect(receiver.messages).toEqual(["Node early is up again"]);
  expect(resultOf("ops")).toBe("delivered: status 200");
});

test("a new leader sends what the former one did not deliver, with the same id", async () => {
  const [first, second] = [startManager(), startManager()];
  const receiver = await addWebhook("ops");
  const depose = first();
  await setNodes("down", "a");
  await nextAttempt();
  receiver.respond = (response) => response.writeHead(503).end();
  await setNodes("down", "b");
  await nextAttempt();
  await depose();
  clock.sleeps.length = 0;
  await setNodes("down", "c");

  receiver.respond = (response) => response.end();
  second();
  await nextAttempt();
  const { notifications } = receiver;
  expect(notifications.map(({ name }) => name)).toEqual(["a", "b", "b", "c"]);
  expect(new Set(notifications.map(({ id }) => id)).size).toBe(3);
});

test("the move of a webhook out of its secret loses no notification, and repeats none", async () => {
  await change(store, ADD_OLD_MANAGER);
  startManager()();
  const receiver = await addWebhook("ops");
  await setNodes("down", "a");
  await nextAttempt();
  await setNodes("down", "b");
  await migrateRecords(store);
  await nextAttempt();
  const { notifications } = receiver;
  expect(notifications.map(({ name }) => name)).toEqual(["a", "b"]);
  const cursor = { id: notifications[1]?.id };
  expect(store.committed.records()).toMatchObject([{ facts: { cursor } }]);
});

test("a leader that has restarted does not claim to retry what it has lost", async () => {
  const depose = startManager()();
  const receiver = await addWebhook("ops");
  receiver.respond = (response) => response.writeHead(503).end();
  await setNodes("down", "a");
  await nextAttempt();
  await depose();
  startManager()();
  await waitFor(() => expect(resultOf("ops")).toMatch(/^failed: status 503; the next leader/));
});

test("attempts back off, wait as long as the receiver asks, and end", async () => {
  startManager()();
  const receiver = await addWebhook("ops");
  receiver.respond = (response) => response.writeHead(429, { "retry-after": "7" }).end();
  await setNodes("down", "a", "b");
  const delaysMs = [];
  while (!resultOf("ops").startsWith("failed")) delaysMs.push(await nextAttempt());
  expect(delaysMs).toHaveLength(15);
  expect(delaysMs.slice(1, 3)).toEqual([7_000, 7_000]);
  expect(delaysMs.at(-1)).toBeGreaterThanOrEqual(2.5 * MINUTE_MS);
  expect([await counted("webhookFailures"), await counted("webhookDrops")]).toEqual([[15], [2]]);

  receiver.respond = (response) => response.end();
  await setNodes("ready", "a");
  await nextAttempt();
  expect(receiver.bodies.at(-1)).toMatchObject({ notifications: [{ event: "node.up" }] });
});

test("a silent receiver holds up no other webhook, and times out", async () => {
  startManager()();
  const [silent, quick] = [await addWebhook("silent"), await addWebhook("quick")];
  silent.respond = () => undefined;
  await setNodes("down", "a");
  await nextAttempt();
  await setNodes("down", "b");
  await nextAttempt();
  expect(quick.messages).toHaveLength(2);
  expect(resultOf("silent")).toBe("none");
  await clock.advance(8 * SECOND_MS);
  await waitFor(() => expect(resultOf("silent")).toBe("retrying: no response within 10 s"));
});

test("a removed webhook makes no further attempt", async () => {
  startManager()();
  const receiver = await addWebhook("ops");
  receiver.respond = (response) => response.writeHead(500).end();
  await setNodes("down", "a");
  await nextAttempt();
  await waitFor(() => expect(clock.pending).toBe(1));
  await store.update((tx) => removeRecord(tx, "webhook", "ops"));
  expect(clock.pending).toBe(0);
});

test("a storm is one short message, the queue is bounded, and later messages slow down", async () => {
  startManager()();
  const receiver = await addWebhook("ops", { type: "chat" });
  await setNodes("down", ...Array.from({ length: 1_005 }, (_, i) => `host${i}-`));
  await nextAttempt();
  expect(receiver.bodies).toHaveLength(1);
  expect(receiver.bodies[0]?.text?.split("\n").slice(9)).toEqual([
    "[ops] Node host14- is down",
    "[ops] … and 990 more node.down",
  ]);
  expect(await counted("webhookDrops")).toEqual([5]);

  const delaysMs = [];
  for (const name of "abcdefg") {
    await setNodes("down", name);
    delaysMs.push((await nextAttempt()) / SECOND_MS);
  }
  expect(delaysMs).toEqual([2, 4, 8, 16, 32, 60, 60]);
  await clock.advance(10 * MINUTE_MS);
  await setNodes("ready", "a");
  expect(await nextAttempt()).toBe(SECOND_MS);
});

test("a deployment whose task finds no node is reported once, and then no longer checked", async () => {
  startManager()();
  const receiver = await addWebhook("ops");
  const status = sampleStatus("pending", { error: "no suitable node" });
  await change(store, createService("web"), createTask("t", "web", { status }));
  await clock.advance(2 * MINUTE_MS - 1);
  expect(clock.sleeps).toEqual([]);
  await clock.advance(1);
  await nextAttempt();
  expect(receiver.messages).toEqual([
    "The deployment of web failed, because a task cannot be placed: no suitable node",
  ]);
  await clock.advance(8 * MINUTE_MS);
  expect([clock.sleeps, clock.pending]).toEqual([[], 0]);
});

test("an increase by the autoscaler is no deployment, so its tasks are not checked", async () => {
  startManager();
  const web = sampleService("web");
  const service = { ...web, frame: { ...web.frame, Mode: { Replicated: { Replicas: 1 } } } };
  await change(store, { kind: "create-service", service, revision: sampleRevision("web") });
  await clock.advance(10 * MINUTE_MS);
  const scaling = {
    changes: [{ atMs: clock.wallMs(), from: 1, to: 2, reason: "the load was high" }],
  };
  await change(store, {
    kind: "scale-service",
    serviceId: web.id,
    replicas: 2,
    scaling,
  });
  expect(clock.pending).toBe(0);
});
