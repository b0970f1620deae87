import { beforeEach, describe, expect, test } from "vitest";

import type { AssignmentSet } from "../../shared/model/assignment.js";
import { type Fence, LOWEST_FENCE } from "../../shared/model/fence.js";
import type { TaskId } from "../../shared/model/ids.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import type { AgentMessage, ManagerMessage } from "../../shared/rpc/dispatcher-messages.js";
import { NodeRemovedError, OutdatedManagerError } from "./agent-errors.js";
import {
  type HostReport,
  type ManagerStream,
  type Responsiveness,
  Session,
  type SessionHandlers,
} from "./session.js";
import { StatusReporter } from "./status-reporter.js";

const FENCE: Fence = { epoch: 1, term: 1, sequence: 1 };
const WELCOME: ManagerMessage = {
  kind: "welcome",
  sessionId: "s",
  fence: FENCE,
  heartbeatPeriodMs: 500,
};
const ANSWER: ManagerMessage = { kind: "heartbeat-received" };

/** Both ends of a stream, in memory. */
class FakeStream implements ManagerStream {
  readonly sent: AgentMessage[] = [];
  readonly #queue: ManagerMessage[] = [];
  #open = true;
  #wake: () => void = () => undefined;

  get messages(): AsyncIterable<ManagerMessage> {
    return this.#read();
  }

  get open(): boolean {
    return this.#open;
  }

  send(message: AgentMessage): void {
    this.sent.push(message);
  }

  cancel(): void {
    this.#open = false;
    this.#wake();
  }

  receive(...messages: ManagerMessage[]): void {
    this.#queue.push(...messages);
    this.#wake();
  }

  /** Messages that were sent but not read yet. */
  get unread(): number {
    return this.#queue.length;
  }

  kinds(): string[] {
    return this.sent.map(({ kind }) => kind);
  }

  async *#read(): AsyncIterable<ManagerMessage> {
    for (;;) {
      const message = this.#queue.shift();
      if (message !== undefined) yield message;
      else if (!this.#open) return;
      else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }
}

let clock: ManualClock;
let stream: FakeStream;
let reporter: StatusReporter;
let session: Session;
let ended: Error | undefined;
let daemon: AbortController;
let outcomes: ("applied" | "gap")[];
let applied: number[];
let host: HostReport;
let responsiveness: Responsiveness[];
let referrals: readonly string[];

beforeEach(() => {
  clock = new ManualClock();
  stream = new FakeStream();
  reporter = new StatusReporter(() => undefined);
  ended = undefined;
  daemon = new AbortController();
  outcomes = [];
  applied = [];
  responsiveness = [];
  referrals = [];
  host = { description: {}, engine: { kind: "answers" } };
});

function begin(handlers: Partial<SessionHandlers> = {}, timeoutFactor = 1): void {
  session = new Session({
    stream: stream,
    clock,
    reporter: reporter,
    hello: { fence: LOWEST_FENCE, memory: "none" },
    host: () => host,
    handlers: {
      onWelcome: () => Promise.resolve(),
      onEstablished: () => undefined,
      onClusterSize: () => undefined,
      onResponsiveness: (voice) => void responsiveness.push(voice),
      onDependencies: () => Promise.resolve(),
      onAssignments: (set) => {
        applied.push(set.sequence);
        return Promise.resolve(outcomes.shift() ?? "applied");
      },
      onRemoved: () => Promise.reject(new NodeRemovedError()),
      onManagers: () => Promise.resolve(),
      onRedirect: (addresses) => void (referrals = addresses),
      onRoutes: () => undefined,
      onPrefetch: () => undefined,
      onPrefetchNetwork: () => undefined,
      onRole: () => undefined,
      onRoots: () => undefined,
      onConnectLogs: () => undefined,
      onConnectTunnel: () => undefined,
      onConnectVolume: () => undefined,
      ...handlers,
    },
    firstMessageTimeoutMs: 2_000,
    timeoutFactor: timeoutFactor,
  });
  session.run(daemon.signal).catch((cause: unknown) => {
    ended = cause as Error;
  });
}

async function welcomed(): Promise<void> {
  begin();
  stream.receive(WELCOME);
  await clock.advance(0);
}

function set(sequence: number, kind: AssignmentSet["kind"]): ManagerMessage {
  const nothing = { tasks: [], removed: [], templates: [] };
  return { kind: "assignments", set: { fence: FENCE, kind, sequence, ...nothing } };
}

describe("a session", () => {
  test("sends hello, and heartbeats at the manager's period", async () => {
    begin();
    await clock.advance(1_000);
    expect(stream.kinds()).toEqual(["hello", "heartbeat", "heartbeat"]);
    stream.receive({ ...WELCOME, heartbeatPeriodMs: 700 });
    await clock.advance(499);
    expect(stream.kinds()).toHaveLength(3);
    await clock.advance(701);
    expect(stream.kinds().slice(3)).toEqual(["heartbeat", "heartbeat"]);
  });

  test("waits for its welcome as long as heartbeats are answered", async () => {
    begin();
    for (let passedMs = 0; passedMs < 10_000; passedMs += 500) {
      stream.receive(ANSWER);
      await clock.advance(500);
    }
    expect(ended).toBeUndefined();
    await clock.advance(500);
    expect(ended?.message).toBe("the manager has been silent for 1000 ms");
  });

  test("ends if the first message does not arrive in time", async () => {
    begin();
    await clock.advance(2_000);
    expect(ended?.message).toBe("the manager has been silent for 2000 ms");
    expect(stream.open).toBe(false);
    expect(clock.pending).toBe(0);
  });

  test("ends after a second of silence, and no earlier", async () => {
    await welcomed();
    await clock.advance(900);
    stream.receive(ANSWER);
    await clock.advance(950);
    expect(ended).toBeUndefined();
    await clock.advance(50);
    expect(ended?.message).toBe("the manager has been silent for 1000 ms");
    expect(clock.pending).toBe(0);
  });

  test("with an extended timeout reports the silence first, and ends only if it lasts", async () => {
    begin({}, 3);
    stream.receive(WELCOME);
    await clock.advance(1_000);
    expect(responsiveness).toEqual(["silent"]);
    stream.receive(ANSWER);
    await clock.advance(2_900);
    expect([responsiveness, ended]).toEqual([["silent", "responsive", "silent"], undefined]);
    await clock.advance(100);
    expect(ended?.message).toBe("the manager has been silent for 3000 ms");
  });

  test("uses a changed heartbeat period from the response that contains it", async () => {
    begin();
    stream.receive({ ...WELCOME, heartbeatPeriodMs: 10_000 });
    stream.receive({ kind: "heartbeat-received", heartbeatPeriodMs: 200 });
    await clock.advance(450);
    expect(stream.kinds().filter((kind: string) => kind === "heartbeat")).toHaveLength(2);
    stream.receive(ANSWER);
    await clock.advance(200);
    expect(stream.kinds().filter((kind: string) => kind === "heartbeat")).toHaveLength(3);
  });

  test("has a longer timeout with a longer heartbeat period", async () => {
    begin();
    stream.receive({ ...WELCOME, heartbeatPeriodMs: 3_000 });
    await clock.advance(5_900);
    expect(ended).toBeUndefined();
    await clock.advance(100);
    expect(ended).toBeDefined();
  });

  describe("that waits for the disk", () => {
    let disk: (() => void)[];

    /** Answers a heartbeat every half second. */
    async function answerFor(ms: number): Promise<void> {
      for (let passedMs = 0; passedMs < ms; passedMs += 500) {
        stream.receive(ANSWER);
        await clock.advance(500);
      }
    }

    beforeEach(() => {
      disk = [];
    });

    test("keeps sending heartbeats, and applies the messages afterwards", async () => {
      begin({
        onWelcome: () => new Promise((resolve) => void disk.push(resolve)),
        onEstablished: () => void applied.push(0),
      });
      stream.receive(WELCOME, set(1, "complete"), set(2, "incremental"));
      await answerFor(5_000);
      expect(ended).toBeUndefined();
      expect(stream.kinds().filter((kind) => kind === "heartbeat")).toHaveLength(10);
      expect(applied).toEqual([]);
      disk.shift()?.();
      await clock.advance(0);
      expect(applied).toEqual([0, 1, 2]);
    });

    test("detects a silent manager", async () => {
      begin({ onAssignments: () => new Promise(() => undefined) });
      stream.receive(WELCOME, set(1, "complete"));
      await answerFor(5_000);
      await clock.advance(1_000);
      expect(ended?.message).toBe("the manager has been silent for 1000 ms");
    });

    test("ends with its stream, and drops the queued messages", async () => {
      const assigned: number[] = [];
      begin({
        onWelcome: () => new Promise((resolve) => void disk.push(resolve)),
        onEstablished: () => void assigned.push(0),
        onAssignments: ({ sequence }) =>
          Promise.resolve(assigned.push(sequence)).then(() => "applied"),
      });
      stream.receive(WELCOME, set(1, "complete"));
      await clock.advance(100);
      stream.cancel();
      await clock.advance(0);
      expect(ended?.message).toBe("the manager ended the session");
      disk.shift()?.();
      await clock.advance(0);
      expect(assigned).toEqual([]);
    });

    test("stops reading when its queue is full", async () => {
      begin({ onAssignments: () => new Promise(() => undefined) });
      stream.receive(WELCOME, ...Array.from({ length: 50 }, (_, i) => set(i + 1, "incremental")));
      await clock.advance(10_000);
      // The session has stopped reading, so it cannot detect the manager's silence.
      expect(ended).toBeUndefined();
      expect(stream.unread).toBeGreaterThan(30);
    });
  });

  test("ends when the daemon stops, with its reason", async () => {
    await welcomed();
    daemon.abort(new Error("the daemon is stopped"));
    await clock.advance(0);
    expect(ended?.message).toBe("the daemon is stopped");
    expect(clock.pending).toBe(0);
  });

  test("ends when the manager ends it", async () => {
    await welcomed();
    stream.cancel();
    await clock.advance(0);
    expect(ended?.message).toBe("the manager ended the session");
  });

  test("receives the manager addresses from one that is not the leader", async () => {
    begin();
    stream.receive({ kind: "managers", addresses: ["a:1", "b:2"] });
    stream.cancel();
    await clock.advance(0);
    expect(referrals).toEqual(["a:1", "b:2"]);
    expect(ended?.message).toBe("the manager ended the session");
  });

  test("accepts no assignments before the welcome", async () => {
    begin();
    stream.receive(set(1, "complete"));
    await clock.advance(0);
    expect(ended?.message).toBe("the manager's first message was assignments, not welcome");
    expect(applied).toEqual([]);
  });

  test("receives the removal of its node, instead of a welcome or later", async () => {
    const slowly = async (): Promise<never> => {
      await clock.sleep(10, daemon.signal);
      throw new NodeRemovedError();
    };
    begin({ onRemoved: slowly });
    stream.receive({ kind: "removed", fence: FENCE });
    stream.cancel();
    await clock.advance(10);
    expect(ended).toBeInstanceOf(NodeRemovedError);
    stream = new FakeStream();
    await welcomed();
    stream.receive({ kind: "removed", fence: FENCE });
    await clock.advance(0);
    expect(ended).toBeInstanceOf(NodeRemovedError);
  });

  test("ends if the manager is outdated", async () => {
    const outdated = new OutdatedManagerError({ seen: FENCE, sent: LOWEST_FENCE });
    begin({ onWelcome: () => Promise.reject(outdated) });
    stream.receive(WELCOME);
    await clock.advance(0);
    expect(ended).toBe(outdated);
    expect(stream.kinds()).toEqual(["hello"]);
  });
});

test("each change of the host is sent once, even before the welcome", async () => {
  begin();
  host = { ...host, engine: { kind: "away", reason: "gone" } };
  session.sendHost();
  session.sendHost();
  expect(stream.sent.slice(1)).toEqual([{ kind: "engine", health: host.engine }]);
  stream.receive(WELCOME);
  await clock.advance(0);
  host = { description: { Hostname: "renamed" }, engine: { kind: "answers" } };
  session.sendHost();
  expect(stream.sent.slice(2)).toEqual([
    { kind: "description", description: host.description },
    { kind: "engine", health: host.engine },
  ]);
  stream.cancel();
  await clock.advance(0);
  host = { ...host, engine: { kind: "away", reason: "gone" } };
  session.sendHost();
  expect(stream.sent).toHaveLength(4);
});

test("a gap requests one complete set, and increments before it are ignored", async () => {
  outcomes = ["gap", "applied"];
  await welcomed();
  stream.receive(set(3, "incremental"), set(4, "incremental"), set(5, "incremental"));
  stream.receive(set(1, "complete"), set(2, "incremental"));
  await clock.advance(0);
  expect(stream.kinds()).toEqual(["hello", "resend-assignments"]);
  expect(applied).toEqual([3, 1, 2]);
});

test("statuses are sent after the welcome, and again after a session broke", async () => {
  begin();
  reporter.report("a" as TaskId, { state: "running", atMs: 0, message: "" });
  session.sendStatuses();
  expect(stream.kinds()).toEqual(["hello"]);
  stream.receive(WELCOME);
  await clock.advance(0);
  expect(stream.kinds()).toEqual(["hello", "statuses"]);
  stream.cancel();
  await clock.advance(0);
  stream = new FakeStream();
  await welcomed();
  expect(stream.kinds()).toEqual(["hello", "statuses"]);
});
