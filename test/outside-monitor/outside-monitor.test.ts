/** The commands, the routes and the leader's loop together, with a real receiver. */
import { afterEach, beforeEach, expect, test } from "vitest";

import { monitorCaller } from "../../manager/features/outside-monitor/monitor-caller.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import { createRecord } from "../../manager/store/records/write-records.js";
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import type { Problem } from "../../shared/docker-api/problem.js";
import { NoLeaderError } from "../../shared/errors/cluster-error.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { ApiFixture } from "../setup/api-fixture.js";
import { testLogger } from "../setup/bug-watch.js";
import { revealed } from "../setup/revealed.js";
import { runSkep, type SkepRun } from "../setup/run-skep.js";
import { waitFor } from "../setup/wait-for.js";
import { createNode } from "../store/samples.js";
import { change } from "../store/writes.js";
import { TOKEN, WebhookReceiver } from "../webhook-receiver.js";

/** It knows when the loop has finished a call and waits for the next. */
class RecordingClock extends ManualClock {
  lastDelayMs = 0;

  override after(delayMs: number, callback: () => void): ReturnType<ManualClock["after"]> {
    this.lastDelayMs = delayMs;
    return super.after(delayMs, callback);
  }
}

let api: ApiFixture;
let receiver: WebhookReceiver;
let clock: RecordingClock;
let hasQuorum: boolean;
let depose: () => Promise<void>;

beforeEach(async () => {
  api = await ApiFixture.start();
  receiver = await WebhookReceiver.start();
  clock = new RecordingClock(Date.now());
  hasQuorum = true;
  elect();
});

afterEach(async () => {
  await depose();
  receiver[Symbol.dispose]();
  await api[Symbol.asyncDispose]();
});

function elect(): void {
  const confirmQuorum = () =>
    hasQuorum ? Promise.resolve() : Promise.reject(new NoLeaderError("no quorum"));
  const term = new AbortController();
  const context = { store: api.store, confirmQuorum, clock, logger: testLogger };
  const ended = runLoops([monitorCaller(context)], context, term.signal);
  depose = () => {
    term.abort();
    return ended;
  };
}

function monitor(line: string, input = receiver.url): Promise<SkepRun> {
  return runSkep(["monitor", ...line.split(" ")], { socketPath: api.socketPath, input });
}

async function expectCalls(count: number, nextAfterMs = MINUTE_MS): Promise<void> {
  await waitFor(() => {
    expect(receiver.pings).toHaveLength(count);
    expect(clock.lastDelayMs).toBe(nextAfterMs);
  });
}

async function storeProblem(fields: Partial<Problem>): Promise<void> {
  const problem: Problem = {
    ID: "p1",
    Kind: "service.replicas",
    Subject: { Type: "service", Name: "web" },
    Severity: "critical",
    Since: new Date(clock.wallMs()).toISOString(),
    Cause: "Service web has no ready task",
    Remedy: "",
    Effects: [],
    Stacks: [],
    ...fields,
  };
  const facts = { problem, effectKeys: [], closesAfterMs: 0, hasBeenCritical: true };
  await api.store.update((tx) => createRecord(tx, { kind: "problem", key: problem.ID, facts }));
}

test("a monitor is set, tested and removed, is no webhook, and nothing shows its URL", async () => {
  const query = "?status=up&msg=OK&ping=";
  const { stdout } = await monitor("set --url-stdin", `${receiver.url}${query}\n`);
  expect(stdout).toContain("the last call succeeded (status 200)");
  expect(receiver.pings).toEqual([`/${TOKEN}${query}`]);
  expect((await monitor("test")).stdout).toBe("Delivered: status 200\n");
  expect((await api.get("/skep/v1/webhooks")).json).toEqual([]);
  const shown = JSON.stringify([await api.readEverything(), api.store.audit(), api.events.past()]);
  expect(revealed(shown, TOKEN)).toEqual([]);

  expect((await monitor("rm")).status).toBe(0);
  await clock.advance(MINUTE_MS);
  expect((await monitor("status")).stderr).toContain("Set it with `skep monitor set`");
  expect(receiver.pings).toHaveLength(2);
  const audited = api.store.audit().filter(({ objectType }) => objectType === "monitor");
  expect(audited.map(({ action }) => action)).toEqual(["create", "test", "remove"]);
});

test("calls come every minute, without a write", async () => {
  await monitor("set --url-stdin");
  const { sequence } = api.store.committed;
  await clock.advance(MINUTE_MS);
  await expectCalls(2);
  expect(api.store.committed.sequence).toBe(sequence);
});

test("leaders whose terms are too short to find a problem do not call", async () => {
  await monitor("set --url-stdin");
  for (let term = 0; term < 5; term++) {
    await depose();
    elect();
    await clock.advance(40 * SECOND_MS);
  }
  await monitor("test");
  expect(receiver.pings).toHaveLength(2);
  await clock.advance(5 * SECOND_MS);
  await expectCalls(3);
});

test("a leader without a quorum does not call", async () => {
  await monitor("set --url-stdin");
  hasQuorum = false;
  await clock.advance(MINUTE_MS);
  await monitor("test");
  expect(receiver.pings).toHaveLength(2);
});

test("only a critical problem that is open and not silenced withholds the calls", async () => {
  await storeProblem({ Severity: "warning" });
  await monitor("set --url-stdin");
  await storeProblem({});
  await clock.advance(2 * MINUTE_MS);
  expect((await monitor("status")).stdout).toMatch(/withheld .*: Service web has no ready task/);
  expect(receiver.pings).toHaveLength(1);

  await storeProblem({ SilencedUntil: new Date(clock.wallMs() + 30 * SECOND_MS).toISOString() });
  await expectCalls(2);
  await clock.advance(MINUTE_MS);
  expect((await monitor("status")).stdout).toContain("withheld");

  await storeProblem({ ClosedAt: new Date(clock.wallMs()).toISOString() });
  await expectCalls(3);
});

test.each([
  [503, TOKEN, "status 503", 15],
  [404, '{"ok":false}', "status 404", 60],
  [200, "OK (not found)", "the monitor has no check with this URL", 60],
  [200, "OK (rate limited)", "the monitor limits the rate of calls", 15],
])(
  "the answer %i %s is a failure, and the call is repeated",
  async (code, body, message, seconds) => {
    receiver.respond = (response) => response.writeHead(code).end(body);
    const { status, stderr } = await monitor("set --url-stdin");
    expect(status).toBe(1);
    expect(stderr).toContain(`its first call failed: ${message}\n`);
    expect((await monitor("test")).status).toBe(1);

    receiver.respond = (response) => response.end("OK");
    await clock.advance(seconds * SECOND_MS);
    await expectCalls(3);
    expect((await monitor("status")).stdout).toContain("succeeded");
  },
);

test("an invalid URL is refused, and so is any while a manager would make no calls", async () => {
  expect((await monitor("set --url-stdin", TOKEN)).stderr).toContain("must begin with https://");
  const description = { Release: { Version: "0.4.0", StateFormat: 9 } };
  await change(
    api.store,
    createNode("old", { description, manager: { memberId: "2.0", address: "" } }),
  );
  expect((await monitor("set --url-stdin")).stderr).toContain("needs a newer release");
});

test("without a terminal, the error names the flag that reads the URL", async () => {
  const { status, stderr } = await monitor("set");
  expect(stderr).toContain("without a terminal, pass the URL on standard input, with --url-stdin");
  expect(status).toBe(1);
});
