// `skep route retry` against the real API. The tests store what the leader's loop would.
import { afterEach, beforeEach, expect, test } from "vitest";

import {
  type FailedAttempt,
  nextFailure,
} from "../../manager/features/routes/certificates/core/attempts.js";
import { acmeState } from "../../manager/features/routes/certificates/name-state.js";
import { noteStatus } from "../../manager/features/routes/certificates/note-status.js";
import { createRecord } from "../../manager/store/records/write-records.js";
import { DAY_MS } from "../../shared/core/time.js";
import { runAdvice } from "../setup/advice.js";
import { ApiFixture, TASK_TEMPLATE } from "../setup/api-fixture.js";
import { runSkep } from "../setup/run-skep.js";
import { SleepingClock } from "../setup/sleeping-clock.js";
import { ADD_OLD_MANAGER } from "../store/old-manager.js";

const HOST = "shop.example.com";
const CLOSED = { kind: "invalid", problem: "closed" } as const;

let api: ApiFixture;
beforeEach(async () => {
  api = await ApiFixture.start();
  const Labels = { "skep.route": `${HOST}:80 ${HOST}/api:80 shop.test:80` };
  await api.post("/services/create", { Name: "web", TaskTemplate: TASK_TEMPLATE, Labels });
});
afterEach(() => api[Symbol.asyncDispose]());

const state = () => acmeState(api.store.committed).of(HOST);

const fail = (attempt: FailedAttempt) =>
  api.store.update((tx) => {
    const failure = nextFailure(state().name?.facts.failure, attempt, state(), tx.atMs);
    noteStatus(tx, "certificate-status", HOST, { failure });
  });

const issue = () =>
  api.store.update((tx) => {
    const facts = { directory: state().directory, notAfterMs: tx.atMs + 90 * DAY_MS };
    createRecord(tx, { kind: "acme-certificate", key: HOST, facts });
  });

/** @param meanwhile happens while the command waits, which uses up its time */
function skep(line: string, meanwhile?: () => Promise<unknown>) {
  const clock = new SleepingClock();
  const sleep = clock.sleep.bind(clock);
  clock.sleep = async (_, signal) => {
    await meanwhile?.();
    await sleep(DAY_MS, signal);
  };
  return runSkep(line.split(" "), { socketPath: api.socketPath, clock });
}

test("the retry that route ls advises gets the certificate", async () => {
  await fail(CLOSED);
  const list = await skep("route ls");
  const { stdout } = await runAdvice(list.stdout, "route retry", (line) => skep(line, issue));
  expect(stdout).toContain(`${HOST} has its certificate`);
});

test.each(["", ` ${HOST}`, " https://Shop.example.com./api"])(
  "route retry%s waits for the certificate",
  async (name) => {
    await fail(CLOSED);
    expect(await skep(`route retry${name}`, issue)).toMatchObject({
      status: 0,
      stdout: `Ordering a certificate for ${HOST}\n${HOST} has its certificate\n`,
    });
    expect((await skep(`route retry${name}`)).stdout).toContain("Nothing to retry");
  },
);

test.each([
  ["still closed", () => fail({ ...CLOSED, problem: "still closed" })],
  ["no result after 10 minutes", undefined],
  ["it is no longer being ordered", () => skep("service rm web")],
])("it fails with: %s", async (problem, meanwhile) => {
  await fail(CLOSED);
  expect(await skep("route retry", meanwhile)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(`${HOST}: ${problem}`),
  });
});

test.each<[string, FailedAttempt[]]>([
  ["four failed validations", [CLOSED, CLOSED, CLOSED, CLOSED]],
  ["a rate limit", [{ kind: "rate-limited", problem: "" }]],
  ["an outage with Retry-After", [{ kind: "unavailable", problem: "", retryAfterMs: DAY_MS }]],
])("it is neither offered nor allowed after %s", async (_, attempts) => {
  for (const attempt of attempts) {
    expect((await skep("route retry -d")).status).toBe(0);
    await fail(attempt);
  }
  const before = state();
  expect((await skep("route ls")).stdout).not.toContain("route retry");
  expect(await skep("route retry -d")).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("rate limits allow no attempt before"),
  });
  expect(state()).toEqual(before);
});

test("it works beside a manager of an earlier release", async () => {
  await api.store.update((tx) => tx.apply(ADD_OLD_MANAGER));
  await fail(CLOSED);
  await skep("route retry -d");
  expect(state().name?.facts.failure?.isRetried).toBe(true);
});

test.each([
  ["web", 'no route has the host name "web"'],
  ["", 'no route has the host name ""'],
  ["shop.test", "because its route has tls=local"],
])("the name '%s' is refused", async (name, problem) => {
  expect(await skep(`route retry ${name}`)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(problem),
  });
});
