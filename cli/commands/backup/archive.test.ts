/** What the commands for archives and restored copies send, and what they say. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { FakeDaemon } from "../../../test/setup/fake-daemon.js";
import { runSkep, type SkepOptions } from "../../../test/setup/run-skep.js";

const BACKUPS = "/skep/v1/backups";
const ADDRESS = "s3:https://s3.test/shop";
const From = "2027-01-01T10:00:00Z";
const ARCHIVE = { Address: `${ADDRESS}/rows`, Spans: [{ From }] };
const COPY = { ServiceName: "db-restored", Source: "the archive up to noon", IsRunning: true };
const VERIFIED = { ID: "check", Operation: "verify-archive", StartedAt: From };

let daemon: FakeDaemon;
/** The fields of the volume's status. Each reading gets the next one, and the last one stays. */
let states: object[];
let checkResult: string;

const nextState = () => (states.length > 1 ? states.shift() : states[0]);

function ended(Operation: string, Result = "completed") {
  return { ID: "1", Operation, StartedAt: From, EndedAt: From, Result, Message: "the end" };
}

beforeEach(async () => {
  states = [{}];
  checkResult = "completed";
  const status = { Name: "rows@replicated", ServiceID: "db", HasPolicy: true, Problems: [] };
  const begun = () => ({ ID: "1", Volumes: [status.Name] });
  daemon = await FakeDaemon.start({
    [`GET ${BACKUPS}`]: () => ({
      Repository: "/backups",
      Volumes: [{ ...status, History: [], Snapshots: [], ...nextState() }],
    }),
    [`POST ${BACKUPS}/rows/archive`]: () => ({ Address: ARCHIVE.Address, Services: [] }),
    [`DELETE ${BACKUPS}/rows/archive`]: () => ({ Services: [] }),
    [`POST ${BACKUPS}/@cluster/run`]: begun,
    [`POST ${BACKUPS}/rows/restore-beside`]: begun,
    [`POST ${BACKUPS}/rows/replace`]: begun,
    "GET /skep/v1/volume-operations/1": () => ended("backup"),
    "GET /skep/v1/volume-operations/check": () => ended("verify-archive", checkResult),
    "GET /services/db": () => ({ Spec: { Labels: { "com.docker.stack.namespace": "shop" } } }),
    "GET /skep/v1/stacks/shop/releases": () => [
      { Number: 1, StartedAt: "2027-01-01T11:00:00Z" },
      { Number: 2, StartedAt: "2027-01-01T12:00:00Z" },
      { Number: 3, StartedAt: "2027-01-01T13:00:00Z", UndoOf: 2 },
    ],
  });
});
afterEach(() => daemon[Symbol.asyncDispose]());

function skep(words: string | string[], options: Partial<SkepOptions> = {}) {
  return runSkep(["backup", ...(Array.isArray(words) ? words : words.split(" "))], {
    socketPath: daemon.socketPath,
    files: { "/password": "correct horse\n" },
    ...options,
  });
}

const changes = () => daemon.changes.map(({ path }) => path.slice(BACKUPS.length));

describe("archive", () => {
  const turnOn = () => skep(`archive --password-file=/password --keep-days=3 rows ${ADDRESS}`);

  test("backs up its settings, and waits until the new archive was restored", async () => {
    const former = { ...VERIFIED, ID: "former", StartedAt: "2027-01-01T09:00:00Z" };
    states = [
      {},
      { Archive: { Address: "s3:former", Spans: [], Problem: "it is gone" } },
      { Archive: ARCHIVE, History: [former] },
      { Archive: ARCHIVE, History: [former], Running: VERIFIED },
    ];
    expect(await turnOn()).toMatchObject({ status: 0, stderr: "" });
    expect(daemon.requests.at(-1)!.path).toBe("/skep/v1/volume-operations/check");
    expect(changes()).toEqual(["/rows/archive", "/@cluster/run"]);
    expect(daemon.changes[0]!.body).toEqual({
      Repository: ADDRESS,
      Password: "correct horse",
      KeepDays: 3,
    });
  });

  test("waits for the next verification if the first has made way for another operation", async () => {
    states = [
      {},
      { Archive: ARCHIVE, Running: { ...VERIFIED, ID: "displaced" } },
      { Archive: ARCHIVE },
      { Archive: ARCHIVE, Running: VERIFIED },
    ];
    expect(await turnOn()).toMatchObject({ status: 0, stderr: "" });
    expect(daemon.requests.at(-1)!.path).toBe("/skep/v1/volume-operations/check");
  });

  test.each([
    [{ Archive: { ...ARCHIVE, Problem: "access denied" } }, "but fails: access denied"],
    [{ Archive: ARCHIVE, Running: VERIFIED }, "the verification of the archive failed"],
  ])("fails with the cause, and still backs up its settings: %#", async (state, cause) => {
    [states, checkResult] = [[state], "failed"];
    const { status, stderr } = await turnOn();
    expect([status, stderr]).toEqual([1, expect.stringContaining(cause)]);
    expect(changes()).toContain("/@cluster/run");
  });

  test("is turned off without settings", async () => {
    expect((await skep(`archive --remove rows ${ADDRESS}`)).stderr).toContain("takes no address");
    expect((await skep("archive rows")).stderr).toContain("name the address");
    expect(changes()).toEqual([]);
    expect((await skep("archive --remove rows")).stdout).toContain("no longer archived");
    expect(changes()).toEqual(["/rows/archive", "/@cluster/run"]);
  });
});

describe("restore --beside", () => {
  test.each([
    ["--at=1 Jan 2027 3:30pm CET", "2027-01-01T14:30:00.000Z"],
    ["--before-release=1", "2027-01-01T11:00:00.000Z"],
    ["--before-release=last", "2027-01-01T12:00:00.000Z"],
  ])("with %s repeats the time, and says what to do next", async (flag, until) => {
    states = [{ RestoredCopy: COPY }];
    const { stderr, stdout } = await skep(["restore", "--beside", flag, "rows"]);
    expect(daemon.changes).toMatchObject([{ query: { until } }]);
    expect(stderr).toContain(`2027-01-01 ${until.slice(11, 19)} UTC`);
    expect(stdout).toContain("skep backup replace rows@replicated");
  });

  test.each([
    ["--before-release=9 rows", "stack shop has no release 9"],
    ["--at=1h --before-release=1 rows", "mutually exclusive"],
    ["--discard-current rows", "mutually exclusive"],
    ["rows other", "takes one volume"],
  ])("refuses %s", async (words, cause) => {
    expect((await skep(`restore --beside ${words}`)).stderr).toContain(cause);
    expect(changes()).toEqual([]);
  });
});

test("replace names the copy before it asks", async () => {
  states = [{ RestoredCopy: COPY }];
  const question = `This replaces rows by ${COPY.Source}. What was written since stays only in a kept copy. Continue? [y/N] (shown)`;
  const replace = (answer: string) => skep("replace rows", { answers: { [question]: answer } });
  expect((await replace("n")).stderr).toBe("nothing was replaced\n");
  expect(changes()).toEqual([]);
  expect((await replace("y")).status).toBe(0);
  expect(changes()).toEqual(["/rows/replace"]);
});

test("ls shows each span, and a restored copy that has stopped", async () => {
  const Spans = [
    { From: "2026-12-01T00:00:00Z", To: "2026-12-02T00:00:00Z" },
    { From, Reached: "2027-01-01T11:00:00Z" },
  ];
  states = [{ Archive: { ...ARCHIVE, Spans }, RestoredCopy: { ...COPY, IsRunning: false } }];
  expect((await skep("ls")).stdout.split("\n").slice(-4, -1)).toEqual([
    expect.stringMatching(/from .*2026-12-01 00:00:00 UTC\)? to .*2026-12-02 00:00:00 UTC/),
    expect.stringMatching(/from .*2027-01-01 10:00:00 UTC\)? to .*11:00:00 UTC\)?\. Later/),
    "The restored copy db-restored has stopped. To remove it: skep service rm db-restored",
  ]);
});
