import { describe, expect, onTestFinished, test } from "vitest";

import type { NodeId, TaskId } from "../../shared/model/ids.js";
import type { Endpoint, Peer } from "../../shared/model/node-networks.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { testLogger } from "../../test/setup/bug-watch.js";
import { RouterHealth } from "./router-health.js";

const ALONE = "it reaches no other host";
const MINORITY = "it reaches only a minority of the hosts";
const NO_TASK = "it reaches no task of any route";
const STOPS = "it is about to stop";
const WAITS = "it waits for the state of the networks";
const [OLD, NEW] = ["old", "new"] as [TaskId, TaskId];

/** Lists of hosts. */
interface Layout {
  /** The default is all. */
  readonly tasks?: string;
  readonly down?: string;
  /** On none of the router's networks. */
  readonly apart?: string;
  readonly firewalled?: string;
  readonly leader?: "earlier release";
}

const words = (text = ""): string[] => text.match(/\w+/g) ?? [];

/** @param split the router runs on the first host, and misses those after `|`; `m…` are managers */
function world(split: string, { apart, down, firewalled, leader, tasks = split }: Layout = {}) {
  const [self = "", ...others] = words(split);
  const clock = new ManualClock();
  const isManager = (host: string) => host.startsWith("m");
  const peers = others
    .filter((host) => !words(apart).includes(host))
    .map((host): Peer => ({
      nodeId: host as NodeId,
      underlay: leader ? host : `${host}.data`,
      gatewayMac: "",
      gateways: [`${host}.gateway`],
      ...(isManager(host) && !leader && { manager: `${host}:2377` }),
      ...(words(down).includes(host) && { node: "down" }),
    }));
  const endpoints = words(tasks).map(
    (nodeId) => ({ nodeId, state: "serving", routed: {} }) as Endpoint,
  );
  const state = {
    lost: words(split.split("|")[1]),
    probed: [] as string[],
    untilMs: 0,
    delayMs: 20_000,
  };
  const files = {
    drainDelayMs: () => Promise.resolve(state.delayMs),
    markHealthy: () => Promise.resolve(void (state.untilMs = 0)),
    markUnhealthy: (untilMs: number) => Promise.resolve(void (state.untilMs = untilMs)),
  };
  const caddies = new Map([[OLD, { health: files }]]);
  const retired = new Set<TaskId>();
  const answers = ({ host }: { host: string }) => {
    const [name = "", way] = words(host);
    return !state.lost.includes(name) && (way === "gateway" || !words(firewalled).includes(name));
  };
  const { signal } = new AbortController();
  const health = new RouterHealth({
    nodeId: self as NodeId,
    networks: () => [{ peers, endpoints }],
    managers: () =>
      words(split)
        .filter(isManager)
        .map((host) => `${host}:2377`),
    isManager: () => isManager(self),
    probePort: 2377,
    probe: async (addresses) => {
      state.probed.push(addresses[0]!.host);
      const isReached = addresses.some(answers);
      await clock.sleep(isReached ? 50 : 400, new AbortController().signal);
      return isReached;
    },
    caddies,
    isRetired: (id) => retired.has(id),
    onChange: () => undefined,
    clock,
    logger: testLogger,
  });
  const ended = new AbortController();
  void health.run(ended.signal);
  onTestFinished(() => ended.abort());
  return {
    caddies,
    health,
    retired,
    state,
    start: (id: TaskId) => {
      caddies.set(id, { health: files });
      return health.caddiesChanged();
    },
    /** @returns the reason, which must agree with what Caddy answers */
    after: async (ms: number) => {
      await clock.advance(ms);
      expect(state.untilMs > clock.wallMs()).toBe(health.reason !== "");
      return health.reason;
    },
    /** @returns how long the wait lasts */
    timed: (wait = health.beforeStop(OLD, signal)) => {
      const startMs = clock.nowMs();
      return wait.then(() => clock.nowMs() - startMs);
    },
  };
}

test.each<[string, string, Layout, string]>([
  ["the managers' daemons are stopped", "m1 m2 m3", {}, ""],
  ["one node", "m1", {}, ""],
  ["the leader's host is lost", "m1 m2 | m3", { tasks: "m3" }, ""],
  ["a manager is cut off", "m1 | m2 m3", { tasks: "m1" }, ALONE],
  ["the only manager is cut off", "m1 | w1 w2", {}, ALONE],
  ["a worker is cut off", "w1 | m1 w2", {}, ALONE],
  ["the same, and the manager runs nothing", "w1 | m1 w2", { apart: "m1", tasks: "w1 w2" }, ALONE],
  ["the managers' hosts are off", "w1 w2 | m1 m2 m3", {}, ""],
  ["the same behind firewalls", "w1 w2 | m1 m2 m3", { firewalled: "w2" }, ""],
  ["the same with a broken application", "w1 w2 | m1 m2 m3", { tasks: "" }, ""],
  ["the same with one worker", "w1 | m1 m2 m3", { tasks: "w1" }, ""],
  ["the only worker misses tasks", "w1 | m1 m2 m3", {}, ALONE],
  ["the worker of two nodes survives", "w1 | m1", {}, ""],
  ["the same under an earlier release", "w1 | m1", { leader: "earlier release" }, ""],
  ["the same without a task", "w1 | m1", { tasks: "m1" }, NO_TASK],
  ["the manager of two nodes survives", "m1 | w1", { tasks: "w1" }, ""],
  ["one of two managers survives", "m1 | m2", {}, ""],
  ["workers were down before", "w1 | m1 w2 w3", { down: "w2 w3" }, ""],
  ["a manager was down before", "m1 | m2 m3", { down: "m3" }, ""],
  ["the smaller side", "w1 m1 | m2 m3 w2", {}, MINORITY],
  ["the larger side", "w2 m2 m3 | m1 w1", {}, ""],
  ["two of five managers", "m1 m2 | m3 m4 m5", {}, MINORITY],
  ["the smaller side has the quorum", "m1 m2 | m3 w1 w2", {}, ""],
])("without a leader: %s", async (_, split, layout, reason) => {
  expect(await world(split, layout).after(800)).toBe(reason);
});

describe("probes", () => {
  test("end when the leader answers, until a witness's probe fails", async () => {
    const { after, health, state } = world("m1 w1 w2");
    health.partition.setLeader("responsive");
    await after(60_000);
    expect(state.probed).toHaveLength(2);
    state.lost = ["w1", "w2"];
    health.partition.check();
    expect(await after(800)).toBe(ALONE);
    state.lost = [];
    expect(await after(7_000)).toBe("");
  });

  test("go to a few peers in a large cluster, and to no manager in an election", async () => {
    const workers = Array.from({ length: 100 }, (_, at) => `w${100 + at}`);
    const { after, state } = world(`${workers.join(" ")} m1 m2 | m3`);
    await after(2_000);
    expect([...new Set(state.probed)]).toEqual(workers.slice(1, 17).map((one) => `${one}.gateway`));
  });

  test("may fail once", async () => {
    const { after, state } = world("m1 | m2 m3");
    state.lost = [];
    expect(await after(800)).toBe("");
  });
});

test("a host stays unhealthy while it is cut off, and until it knows where the tasks are", async () => {
  const { after, health, state } = world("m1 | m2 m3");
  expect(await after(70_000)).toBe(ALONE);
  state.lost = [];
  expect(await after(2_000)).toBe(WAITS);
  health.networksApplied();
  expect(await after(0)).toBe("");
});

test("the first router waits for the networks", async () => {
  const { after, caddies, health, start } = world("m1");
  caddies.clear();
  health.preparing();
  await start(NEW);
  expect(await after(10_000)).toBe(WAITS);
  health.networksApplied();
  expect(await after(0)).toBe("");
});

test("the marker of an earlier skepd stays until the first verdict", async () => {
  const { after, start, state } = world("w1 m1");
  state.untilMs = Infinity;
  await start(OLD);
  expect(state.untilMs).toBe(Infinity);
  expect(await after(50)).toBe("");
});

describe("the drain delay", () => {
  test("precedes the stop of a host's last router", async () => {
    const { after, retired, timed } = world("w1 m1");
    retired.add(OLD);
    const waited = timed();
    expect([await after(0), await after(20_000), await waited]).toEqual([STOPS, STOPS, 20_000]);
  });

  test("does not apply to the removal of the service, or to an update", async () => {
    const { after, retired, start, timed } = world("w1 m1");
    expect(await timed()).toBe(0);
    await start(NEW);
    retired.add(OLD);
    expect([await timed(), await after(0)]).toEqual([0, ""]);
  });

  test("ends when the node gets a router again", async () => {
    const { after, retired, start, timed } = world("w1 m1");
    retired.add(OLD);
    const waited = timed();
    await after(1_100);
    await start(NEW);
    expect([await after(500), await waited]).toEqual(["", 1_250]);
  });

  test("does not begin again when a drained node leaves", async () => {
    const { after, health, retired, timed } = world("w1 m1");
    retired.add(OLD);
    void timed();
    await after(15_000);
    const waited = timed(health.beforeDeparture());
    await after(20_000);
    expect(await waited).toBe(5_000);
  });

  test("does not hold up the stop that follows a departure", async () => {
    const { after, health, retired, state, timed } = world("w1 m1");
    state.delayMs = 90_000;
    retired.add(OLD);
    const waited = health.beforeDeparture().then(() => timed());
    await after(151_000);
    expect(await waited).toBe(0);
  });

  test("holds up a shutdown for a minute at most", async () => {
    const { after, health, state, timed } = world("w1 m1");
    state.delayMs = 300_000;
    const waited = timed(health.beforeDeparture());
    expect([await after(61_000), await waited]).toEqual([STOPS, 60_000]);
  });
});

test("a router is unhealthy while the leader withdraws it", async () => {
  const { after, health } = world("m1 m2 m3");
  health.followTable({ withdrawnRouters: ["m1" as NodeId] });
  expect(await after(5_000)).toBe("the network of its node does not work");
  health.followTable({ withdrawnRouters: ["m2" as NodeId] });
  expect(await after(100)).toBe("");
});
