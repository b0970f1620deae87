import { beforeEach, describe, expect, test } from "vitest";

import { UnavailableError } from "../../shared/errors/cluster-error.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { ManagerTimeoutError, NodeRemovedError, UnreachableError } from "./agent-errors.js";
import { ManagerFailover } from "./manager-failover.js";
import { ManagerSelector } from "./manager-selector.js";
import type { FailoverCallbacks } from "./session.js";

/** How a manager responds to a session request. */
type Behaviour =
  | "welcomes"
  | "sends away"
  | "hangs"
  | "is out of reach"
  | "is far away"
  | "has no route"
  | "refuses connections"
  | "does not know us";

let clock: ManualClock;
let behaviours: Record<string, Behaviour>;
/** The attempts and their results, with times. */
let log: string[];
/** When a connection to a host was tried. */
let connectionsMs: number[];
/** The timeout factor of each session. */
let timeoutFactors: number[];
/** Open sessions. */
let sessions: Map<
  string,
  { readonly callbacks: FailoverCallbacks; readonly end: (cause: Error) => void }
>;
let stop: AbortController;
let ended: Promise<unknown>;

beforeEach(() => {
  clock = new ManualClock();
  log = [];
  connectionsMs = [];
  timeoutFactors = [];
  sessions = new Map();
  stop = new AbortController();
});

function start(given: Record<string, Behaviour>, nodes = 0): void {
  behaviours = given;
  const names = Object.keys(given);
  const selector = new ManagerSelector(
    seededRandom("search"),
    () => names,
    () => names.length,
  );
  selector.setClusterSize(nodes);
  const failover = new ManagerFailover({
    onSilent: () => undefined,
    selector: selector,
    clock,
    checkReachable: async (address, signal) => {
      connectionsMs.push(clock.nowMs());
      if (behaviours[address] === "has no route") throw new UnreachableError("no route");
      if (behaviours[address] === "refuses connections") throw new UnavailableError("refused");
      if (behaviours[address] === "is out of reach") await clock.sleep(60_000, signal);
      if (behaviours[address] === "is far away") await clock.sleep(600, signal);
    },
    runSession: ({ address, timeoutFactor: timeoutFactor }, callbacks, signal) => {
      timeoutFactors.push(timeoutFactor);
      return runSession(address, callbacks, signal);
    },
    onEstablished: (address) => note(`${address} established`),
    onEnded: (address, cause, outcome) => {
      if (outcome === "established") note(`${address} ended: ${(cause as Error).message}`);
    },
  });
  ended = failover.run(stop.signal).catch((cause: unknown) => cause);
}

function runSession(
  address: string,
  callbacks: FailoverCallbacks,
  signal: AbortSignal,
): Promise<never> {
  note(`${address} tried`);
  return new Promise((_resolve, reject) => {
    const end = (cause: Error): void => {
      sessions.delete(address);
      reject(cause);
    };
    sessions.set(address, { callbacks, end });
    signal.addEventListener("abort", () => {
      note(`${address} aborted`);
      end(signal.reason as Error);
    });
    if (behaviours[address] === "welcomes") callbacks.onEstablished();
    if (behaviours[address] === "sends away") end(new UnavailableError("does not lead"));
    if (behaviours[address] === "does not know us") end(new NodeRemovedError());
  });
}

function note(what: string): void {
  log.push(what);
}

function lose(address: string): void {
  sessions.get(address)?.end(new UnavailableError("lost"));
}

/** Between the connections of half a minute, without the first ones. */
async function connectionIntervalsMs(): Promise<number[]> {
  await clock.advance(30_000);
  return connectionsMs.map((atMs, n) => atMs - connectionsMs[n - 1]!).slice(10);
}

describe("without a session", () => {
  test.each([
    ["is out of reach", 400],
    ["has no route", 100],
  ] as const)(
    "a single manager's host that %s is tried every %i ms",
    async (behaviour, intervalMs) => {
      start({ a: behaviour });
      expect(new Set(await connectionIntervalsMs())).toEqual(new Set([intervalMs]));
    },
  );

  test("a manager with a round trip of 600 ms is reached", async () => {
    start({ a: "is far away" });
    await clock.advance(2_000);
    expect(log).toEqual(["a tried"]);
  });

  test("in a large cluster, whose manager may only be overloaded, agents back off", async () => {
    start({ a: "is out of reach" }, 1_000);
    expect(Math.min(...(await connectionIntervalsMs()))).toBeGreaterThanOrEqual(450);
  });

  test("a host that refuses connections is tried less often", async () => {
    start({ a: "refuses connections" });
    expect(Math.min(...(await connectionIntervalsMs()))).toBeGreaterThanOrEqual(450);
  });

  test("an attempt ends if its host is cut off while it waits", async () => {
    start({ a: "hangs" });
    await clock.advance(4_000);
    expect(log).toEqual(["a tried"]);
    behaviours["a"] = "is out of reach";
    await clock.advance(3_000);
    expect(log).toEqual(["a tried", "a aborted"]);
  });

  test("the leader is found among several managers within 400 ms", async () => {
    start({ a: "sends away", b: "sends away", c: "welcomes" });
    await clock.advance(400);
    expect(log.at(-1)).toBe("c established");
    expect([...sessions.keys()]).toEqual(["c"]);
  });

  test("a hanging manager does not delay the next attempt, and is aborted later", async () => {
    start({ a: "hangs", b: "hangs", c: "hangs" });
    await clock.advance(1_600);
    expect([...sessions.keys()].sort()).toEqual(["a", "b", "c"]);
    await clock.advance(10_000);
    expect(log.filter((line) => line.endsWith("tried"))).toHaveLength(3); // each once
    sessions.get("b")!.callbacks.onEstablished();
    await clock.advance(0);
    expect([...sessions.keys()]).toEqual(["b"]);
    expect(log.slice(3).sort()).toEqual(["a aborted", "b established", "c aborted"]);
  });

  test("a new leader is found while another manager hangs", async () => {
    start({ a: "hangs", b: "sends away" });
    await clock.advance(5_000);
    behaviours["b"] = "welcomes";
    const beforeMs = clock.nowMs();
    while (!sessions.has("b")) await clock.advance(10);
    expect(clock.nowMs() - beforeMs).toBeLessThanOrEqual(1_000);
    expect([...sessions.keys()]).toEqual(["b"]);
  });

  test("a manager that was unreachable is found within a second", async () => {
    start({ a: "is out of reach" });
    await clock.advance(30_000);
    behaviours["a"] = "welcomes";
    await clock.advance(1_000);
    expect(log).toEqual(["a tried", "a established"]);
  });

  test("an overloaded single manager is tried only once", async () => {
    start({ a: "hangs" });
    await clock.advance(60_000);
    expect(log).toEqual(["a tried"]);
  });

  test("the removal of the node ends the failover loop", async () => {
    start({ a: "hangs", b: "does not know us" });
    await clock.advance(2_000);
    expect(await ended).toBeInstanceOf(NodeRemovedError);
    expect(sessions.size).toBe(0);
  });

  test("nothing is left when the daemon stops", async () => {
    start({ a: "hangs", b: "is out of reach" });
    await clock.advance(3_000);
    stop.abort(new Error("the daemon is stopped"));
    await clock.advance(0);
    expect(await ended).toMatchObject({ message: "the daemon is stopped" });
    expect([sessions.size, clock.pending]).toEqual([0, 0]);
  });
});

describe("with an established session", () => {
  /** Establishes a session with one of two managers; returns its address and the other's. */
  async function established(other: Behaviour): Promise<[string, string]> {
    start({ a: "welcomes", b: "welcomes" });
    await clock.advance(400);
    const [one = ""] = sessions.keys();
    const another = one === "a" ? "b" : "a";
    behaviours[another] = other;
    log = [];
    return [one, another];
  }

  test("no other manager is tried", async () => {
    await established("welcomes");
    await clock.advance(60_000);
    expect(log).toEqual([]);
  });

  test("whose manager is silent, the others are tried, and the first welcome wins", async () => {
    const [one, other] = await established("sends away");
    sessions.get(one)!.callbacks.onResponsiveness("silent");
    await clock.advance(2_500);
    expect(sessions.has(one)).toBe(true);
    expect(log.filter((line) => line === `${other} tried`).length).toBeGreaterThan(1);
    behaviours[other] = "welcomes";
    await clock.advance(1_000);
    expect([...sessions.keys()]).toEqual([other]);
    expect(log.slice(-2)).toEqual([`${one} aborted`, `${other} established`]);
  });

  test("whose manager responds again, the other attempts are aborted", async () => {
    const [one, other] = await established("hangs");
    sessions.get(one)!.callbacks.onResponsiveness("silent");
    await clock.advance(1_000);
    expect(sessions.has(other)).toBe(true);
    sessions.get(one)!.callbacks.onResponsiveness("responsive");
    await clock.advance(10_000);
    expect([...sessions.keys()]).toEqual([one]);
    expect(log).toEqual([`${other} tried`, `${other} aborted`]);
  });

  test("whose single manager is silent, it is kept while the host accepts connections", async () => {
    start({ a: "welcomes" });
    await clock.advance(400);
    sessions.get("a")!.callbacks.onResponsiveness("silent");
    await clock.advance(10_000);
    expect(log).toEqual(["a tried", "a established"]);
  });

  test("whose manager is partitioned, it ends, and restarts within a second after the partition heals", async () => {
    start({ a: "welcomes" });
    await clock.advance(400);
    behaviours["a"] = "is out of reach";
    sessions.get("a")!.callbacks.onResponsiveness("silent");
    await clock.advance(400);
    expect(log.slice(2)).toEqual(["a aborted", expect.stringContaining("a ended: ")]);
    await clock.advance(30_000);
    behaviours["a"] = "welcomes";
    await clock.advance(1_000);
    expect(log.slice(4)).toEqual(["a tried", "a established"]);
  });

  test.each([
    ["accepts connections: it is overloaded", "welcomes", 2],
    ["is unreachable for a while: it was partitioned", "is out of reach", 1],
  ] as const)(
    "that ends by a timeout while the host %s",
    async (_what, behaviour, timeoutFactor) => {
      start({ a: "welcomes" });
      await clock.advance(400);
      behaviours["a"] = behaviour;
      sessions.get("a")!.end(new ManagerTimeoutError("silent"));
      await clock.advance(5_000);
      behaviours["a"] = "welcomes";
      await clock.advance(1_000);
      expect(timeoutFactors).toEqual([1, timeoutFactor]);
    },
  );

  test("that breaks, the others are tried first", async () => {
    const [one, other] = await established("welcomes");
    lose(one);
    await clock.advance(400);
    expect(log).toEqual([`${one} ended: lost`, `${other} tried`, `${other} established`]);
  });
});
