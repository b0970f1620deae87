/** The event stream of a manager, with a stub of the host's engine. */
import { EventEmitter, once } from "node:events";
import type { ServerResponse } from "node:http";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { ScriptedEngine } from "../../../test/scripted-engine.js";
import { type ApiAnswer, callApi, filtered, openRaw } from "../../../test/setup/api-client.js";
import { ApiFixture } from "../../../test/setup/api-fixture.js";

/** 2026-01-01: the wall clock of `ManualClock` at its start. */
const START_S = 1_767_225_600;

/** An event of the engine, as it writes them. Its time has nanoseconds. */
function engineEvent(action: string, second: number): string {
  return `{"status":"${action}","id":"c1","from":"busybox","Type":"container","Action":"${action}","Actor":{"ID":"c1","Attributes":{"name":"mine"}},"scope":"local","time":${second},"timeNano":${second}123456789}`;
}

let clock: ManualClock;
let engine: ScriptedEngine;
/** Past events of the engine. */
let past: readonly string[];
/** The engine's next stream of new events, once a client has opened it. */
let nextStream: () => Promise<ServerResponse>;
let api: ApiFixture;

beforeEach(async () => {
  clock = new ManualClock();
  past = [];
  const streams = new EventEmitter<{ open: [ServerResponse] }>();
  nextStream = async () => (await once(streams, "open"))[0] as ServerResponse;
  engine = await ScriptedEngine.listen((request, response) => {
    const url = request.url ?? "";
    if (url === "/_ping") response.setHeader("Api-Version", "1.41").end("OK");
    else if (url === "/version") response.end('{"MinAPIVersion":"1.12"}');
    else if (url.includes("until=")) response.end(past.map((line) => `${line}\n`).join(""));
    else {
      response.flushHeaders();
      streams.emit("open", response);
    }
  });
  api = await ApiFixture.start({ engineSocket: engine.socketPath, clock });
});

afterEach(async () => {
  await api[Symbol.asyncDispose]();
  await engine.close();
});

interface Shown {
  readonly Type: string;
  readonly Action: string;
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> };
  readonly timeNano: number;
}

function eventsOf({ text }: ApiAnswer): string[] {
  const lines = text.split("\n").slice(0, -1);
  return lines
    .map((line) => JSON.parse(line) as Shown)
    .map(({ Type, Action, Actor }) => `${Type} ${Action} ${Actor.Attributes["name"] ?? ""}`);
}

describe("past events", () => {
  const all = `/events?until=${START_S + 60}`;

  beforeEach(async () => {
    await clock.advance(10_000);
    await api.create("web");
    await clock.advance(10_000);
    await api.create("db");
    await clock.advance(100_000);
    past = [engineEvent("start", START_S + 5), engineEvent("die", START_S + 15)];
  });

  test("of cluster and engine are merged in order of time", async () => {
    const answer = await api.get(all);
    expect([answer.status, answer.headers["content-type"]]).toEqual([200, "application/json"]);
    expect(eventsOf(answer)).toEqual([
      "node create manager1",
      "container start mine",
      "service create web",
      "audit create web",
      "container die mine",
      "service create db",
      "audit create db",
    ]);
    expect(answer.text).toContain(`${past[0] ?? ""}\n`);
    expect(JSON.parse(answer.text.split("\n")[2] ?? "")).toEqual({
      Type: "service",
      Action: "create",
      Actor: { ID: api.store.committed.serviceByName("web")?.id, Attributes: { name: "web" } },
      scope: "swarm",
      time: START_S + 10,
      timeNano: (START_S + 10) * 1e9,
    });
  });

  test("are selected by time, both ends included", async () => {
    past = [];
    const between = (since: string, until: string): Promise<ApiAnswer> =>
      api.get(`/events?since=${since}&until=${until}`);
    expect(eventsOf(await between(`${START_S + 10}.000000000`, `${START_S + 19}`))).toEqual([
      "service create web",
      "audit create web",
    ]);
    expect(eventsOf(await between(`${START_S + 10}.000000001`, `${START_S + 20}`))).toEqual([
      "service create db",
      "audit create db",
    ]);
    expect(eventsOf(await between("105s", "1m"))).toEqual(["service create db", "audit create db"]);
    expect(engine.requests.at(-1)).toBe(
      `GET /v1.41/events?since=${START_S + 15}.000000000&until=${START_S + 60}.000000000&filters={"scope":["local"]}`,
    );
  });

  test.each<[filters: unknown, expected: readonly string[], asksEngine: boolean]>([
    [{ type: ["service"] }, ["service create web", "service create db"], true],
    [{ service: { we: true }, event: { create: true } }, ["service create web"], true],
    [{ scope: { swarm: true }, node: { manager1: true } }, ["node create manager1"], false],
    [{ task: ["web"] }, [], false],
    [{ scope: ["local"] }, [], true],
    [{ label: ["name=db"] }, ["service create db"], true],
    [{ image: ["busybox"] }, [], true],
    // As in Docker.
    [{ unknown: ["x"], type: ["node"] }, ["node create manager1"], true],
  ])("are selected by %j", async (filters, expected, asksEngine) => {
    past = [];
    const query = filtered("", filters).slice(1);
    expect(eventsOf(await api.get(`${all}&${query}`))).toEqual(expected);
    expect(engine.requests.some((line) => line.includes("/events"))).toBe(asksEngine);
  });

  test("are those of the cluster if the engine does not respond", async () => {
    engine.answer = (request) => request.destroy();
    expect(eventsOf(await api.get(all))).toHaveLength(5);
    api.engineSocket = undefined;
    expect(eventsOf(await api.get(all))).toHaveLength(5);
  });

  test.each([
    ["application/jsonl, application/x-ndjson;q=0.9", "application/jsonl", "{"],
    ["application/json-seq;q=0.5,application/x-ndjson;q=0.9", "application/x-ndjson", "{"],
    ["application/json-seq", "application/json-seq", "\u001e{"],
    ["application/jsonl;q=0, */*", "application/json", "{"],
  ])("for the header Accept: %s", async (accept, type, start) => {
    const { headers, text } = await callApi(api.socketPath, { path: all, headers: { accept } });
    expect([headers["content-type"], text.slice(0, start.length)]).toEqual([type, start]);
  });
});

test.each([
  ["since=x", `invalid value for 'since': invalid timestamp "x"`],
  ["since=20&until=10", "`since` time (20) cannot be after `until` time (10)"],
  ["filters=x", "Invalid filter"],
])("%s is refused", async (query, message) => {
  const answer = await api.get(`/events?${query}`);
  expect([answer.status, answer.json]).toEqual([400, { message }]);
});

describe("new events", () => {
  /** The requests for events that the engine received. */
  const engineQueries = (): string[] =>
    engine.requests
      .filter((line) => line.includes("/events"))
      .map((line) => line.replace(/&filters.*/, ""));

  const request = (version = ""): string => `GET ${version}/events HTTP/1.1\r\nHost: x\r\n\r\n`;

  test("are sent as they occur, until the time is over", async () => {
    const [stream, opened] = [openRaw(api.socketPath), nextStream()];
    await stream.write(request("/v1.50").replace(" HTTP", `?until=${START_S + 60} HTTP`));
    const ofEngine = await opened;
    await stream.until(/manager1/);
    await api.create("web");
    await stream.until(/"create".*"name":"web"/);
    ofEngine.write(`${engineEvent("start", START_S + 1)}\n`);
    await stream.until(/"timeNano":1767225601123456789\}/);
    await clock.advance(60_000);
    await stream.until(/\r\n0\r\n\r\n$/);
    stream.destroy();
  });

  test("of the engine continue after its restart, without repetition", async () => {
    // The pause before the next attempt takes real time.
    await using other = await ApiFixture.start({ engineSocket: engine.socketPath });
    const [stream, opened] = [openRaw(other.socketPath), nextStream()];
    await stream.write(request());
    const first = await opened;
    first.write(`${engineEvent("start", START_S)}\n`);
    await stream.until(/"start"/);
    const reopened = nextStream();
    first.destroy();
    (await reopened).write(`${engineEvent("die", START_S + 1)}\n`);
    await stream.until(/"die"/);
    expect(engineQueries().at(-1)).toBe(`GET /v1.41/events?since=${START_S}.123456790`);
    stream.destroy();
  });

  test("end when this host is no manager any more", async () => {
    const [stream, opened] = [openRaw(api.socketPath), nextStream()];
    await stream.write(request());
    const ofEngine = await opened;
    const closed = once(ofEngine, "close");
    api.events.close();
    await stream.until(/\r\n0\r\n\r\n$/);
    await closed;
    stream.destroy();
  });

  test("end when the client closes its side", async () => {
    const [stream, opened] = [openRaw(api.socketPath), nextStream()];
    await stream.write(request());
    await opened;
    stream.end();
    expect(await stream.closed).toMatch(/^HTTP\/1.1 200 OK/);
  });

  test("on a worker are those of its engine alone", async () => {
    api.role = "worker";
    const [stream, opened] = [openRaw(api.socketPath), nextStream()];
    await stream.write(request("/v1.30"));
    (await opened).end(`${engineEvent("die", START_S)}\n`);
    await stream.until(/"die"/);
    expect(engineQueries()).toEqual(["GET /v1.30/events"]);
    stream.destroy();
  });
});
