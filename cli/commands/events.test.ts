// `skep events` against a stub of the daemon, and the same output from the official docker CLI if one
// is installed.
import type { ServerResponse } from "node:http";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import { ScriptedEngine } from "../../test/scripted-engine.js";
import { findDockerCli } from "../../test/setup/cli.mjs";
import { dockerCommand } from "../../test/setup/docker-command.js";
import { runSkep, type SkepRun } from "../../test/setup/run-skep.js";

const LINES = [
  '{"status":"die","id":"c1","from":"busybox","Type":"container","Action":"die","Actor":{"ID":"c1","Attributes":{"name":"mine","image":"busybox","exitCode":"1"}},"scope":"local","time":1767225601,"timeNano":1767225601123456789}',
  '{"Type":"task","Action":"started","Actor":{"ID":"t1","Attributes":{}},"scope":"swarm","time":1767225602,"timeNano":1767225602000000000}',
];

let daemon: ScriptedEngine;
let respond: (response: ServerResponse) => void;

beforeAll(async () => {
  daemon = await ScriptedEngine.listen((request, response) => {
    response.setHeader("Api-Version", "1.50");
    if (request.url?.includes("/events") === true) respond(response);
    else response.end("OK");
  });
});
afterAll(async () => {
  await daemon.close();
});

function skepEvents(...args: readonly string[]): Promise<SkepRun> {
  const clock = new ManualClock();
  return runSkep(["events", ...args], { socketPath: daemon.socketPath, clock });
}

const sendLines = (response: ServerResponse): void => {
  // An event may arrive in several parts.
  const text = LINES.map((line) => `${line}\n`).join("");
  response.write(text.slice(0, 300));
  response.end(text.slice(300));
};

describe("output", () => {
  const cli = findDockerCli();
  test.for([
    "",
    "json",
    "{{json .}}",
    "{{.Type}} {{.Action}} {{.Status}} {{.Scope}} {{.Time}} {{.TimeNano}}",
    "{{.Actor.Attributes.name}} {{json .Actor}}",
  ])("docker prints the same with the format '%s'", async (format, context) => {
    respond = sendLines;
    const args = ["--format", format];
    const { status, stdout } = await skepEvents(...args);
    expect(status).toBe(0);
    if (cli.kind === "unavailable") return context.skip(cli.reason);
    context.skip(
      format === "json" && cli.version.startsWith("20."),
      "docker 20.10 lacks this format",
    );
    const result = await dockerCommand(daemon.socketPath)!.run(["events", ...args]);
    expect(stdout.split("\n")).toEqual(result.stdout.split("\n"));
  });

  test("a line of text has the exact time", async () => {
    respond = sendLines;
    const [first = "", second = ""] = (await skepEvents()).stdout.split("\n");
    expect(first).toMatch(
      /^20\d\d-\d\d-\d\dT\d\d:\d\d:01\.123456789(Z|[+-]\d\d:\d\d) container die c1 \(exitCode=1, image=busybox, name=mine\)$/,
    );
    expect(new Date(first.slice(0, 23) + first.slice(29).split(" ")[0]!).getTime()).toBe(
      1_767_225_601_123,
    );
    expect(second).toMatch(/ task started t1$/);
  });
});

test("times are sent as seconds, and filters as Docker sends them", async () => {
  respond = (response) => response.end();
  await skepEvents("--since", "1h", "--until", "-1m30s", "-f", "type=task", "-f", "event=failed");
  expect(daemon.requests.at(-1)).toBe(
    'GET /v1.50/events?since=1767222000.000000000&until=1767225690.000000000&filters={"type":{"task":true},"event":{"failed":true}}',
  );
});

test("times can be typed as for a restore", async () => {
  respond = (response) => response.end();
  await skepEvents("--since", "yesterday 11pm UTC", "--until", "10 minutes ago");
  expect(daemon.requests.at(-1)).toContain("since=1767222000.000000000&until=1767225000.000000000");
});

test.each([
  [["--since", "soon"], /^invalid value for --since: "soon" is not a time/],
  [["--format", "{{.Nope}}"], /no field "Nope"/],
])("%j is refused without a request", async (args, message) => {
  const before = daemon.requests.length;
  const { status, stderr } = await skepEvents(...args);
  expect([status, stderr]).toEqual([1, expect.stringMatching(message)]);
  expect(daemon.requests).toHaveLength(before);
});

test("a daemon that stops is an error", async () => {
  respond = (response) => {
    response.write(`${LINES[1] ?? ""}\n`, () => response.destroy());
  };
  const { status, stderr } = await skepEvents("--format", "{{.Action}}");
  expect([status, stderr]).toEqual([1, expect.stringContaining("Cannot connect to skepd")]);
});
