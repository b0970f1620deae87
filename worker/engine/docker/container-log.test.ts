import type { ServerResponse } from "node:http";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { EngineClient } from "../../../shared/engine/engine-client.js";
import type { LogLines, LogOptions } from "../../../shared/model/task-log.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { reply, ScriptedEngine } from "../../../test/scripted-engine.js";
import { readContainerLog } from "./container-log.js";

const ALL: LogOptions = { follow: false, streams: ["stdout", "stderr"] };
const SECOND = "2026-01-01T00:00:0";

let engine: ScriptedEngine;
let state: Record<string, unknown>;
let isTerminal: boolean;
/** The answers to the requests for the log, one each; the last one repeats. */
let answers: ((response: ServerResponse) => void)[];

beforeEach(async () => {
  state = { Status: "exited", Running: false, ExitCode: 0, Error: "" };
  isTerminal = false;
  engine = await ScriptedEngine.listen((request, response) => {
    if (request.url?.includes("/logs?") !== true)
      reply(response, 200, { Id: "c1", Config: { Tty: isTerminal }, State: state });
    else (answers.length > 1 ? answers.shift() : answers[0])?.(response);
  });
});

afterEach(() => engine.close());

function frame(type: number, entry: string): Buffer {
  const text = Buffer.from(entry);
  const header = Buffer.alloc(8);
  header[0] = type;
  header.writeUInt32BE(text.length, 4);
  return Buffer.concat([header, text]);
}

const send =
  (...chunks: readonly (Buffer | string)[]) =>
  (response: ServerResponse): void => {
    for (const chunk of chunks) response.write(chunk);
    response.end();
  };

async function read(options: Partial<LogOptions> = {}): Promise<LogLines[]> {
  const client = new EngineClient(() => engine.socketPath, systemClock);
  const signal = new AbortController().signal;
  const log = readContainerLog(
    { client, clock: systemClock },
    "c1",
    { ...ALL, ...options },
    signal,
  );
  const all: LogLines[] = [];
  for await (const lines of log) all.push(lines);
  return all;
}

const textsOf = (all: readonly LogLines[]): string[] =>
  all.flatMap(({ lines }) => lines.map(({ text }) => Buffer.from(text).toString()));

/** The queries of the requests for the log. */
const queries = (): Record<string, string>[] =>
  engine.requests
    .filter((request) => request.includes("/logs?"))
    .map((request) => Object.fromEntries(new URLSearchParams(request.split("?")[1])));

test("a line has its stream, time and attributes, wherever the answer is divided", async () => {
  const data = Buffer.concat([
    frame(1, `${SECOND}1.000000001Z  two words\n`),
    frame(2, `${SECOND}2.000000000Z a=b,c=d é\n`),
  ]);
  const [cut, middle] = [5, data.length - 2];
  answers = [send(data.subarray(0, cut), data.subarray(cut, middle), data.subarray(middle))];
  const lines = (await read({ tail: 7, since: "5.5" })).flatMap((group) => group.lines);
  expect(lines.map((line) => ({ ...line, text: Buffer.from(line.text).toString() }))).toEqual([
    { stream: "stdout", time: `${SECOND}1.000000001Z`, attributes: "", text: "two words\n" },
    { stream: "stderr", time: `${SECOND}2.000000000Z`, attributes: "a=b,c=d", text: "é\n" },
  ]);
  expect(queries()).toMatchObject([{ tail: "7", since: "5.5", stdout: "true", follow: "false" }]);
});

test("a container with a terminal has plain text", async () => {
  isTerminal = true;
  answers = [send(`${SECOND}1.000000000Z  a\r\n${SECOND}1.0000`, `00000Z  b\r\n`)];
  expect(textsOf(await read())).toEqual(["a\r\n", "b\r\n"]);
});

test("a cursor continues between lines of the same time", async () => {
  const [first, second, third] = ["1", "2", "3"].map((text) =>
    frame(1, `${SECOND}1.123456789Z  ${text}\n`),
  ) as [Buffer, Buffer, Buffer];
  answers = [send(first, second)];
  const cursor = (await read()).at(-1)!.cursor;
  answers = [send(first, second, third)];
  expect(textsOf(await read({ cursor, tail: 1 }))).toEqual(["3\n"]);
  const since = `${Date.UTC(2026, 0, 1, 0, 0, 1) / 1000}.123456789`;
  expect(queries().at(-1)).toMatchObject({ since });
  expect(queries().at(-1)).not.toHaveProperty("tail");
});

describe("a followed log", () => {
  test("of a container that is about to start is read from its start", async () => {
    state = { ...state, Status: "created" };
    const started = (response: ServerResponse): void => {
      state = { ...state, Status: "exited" };
      send(frame(1, `${SECOND}1.000000000Z  a\n`))(response);
    };
    answers = [send(), started];
    expect(textsOf(await read({ follow: true, tail: 0 }))).toEqual(["a\n"]);
    expect(queries()).toMatchObject([
      { tail: "0" },
      { since: expect.stringMatching(/^\d+\.\d{9}$/) },
    ]);
    expect(queries()[1]).not.toHaveProperty("tail");
  });

  test("ends if the container could not be started", async () => {
    state = { ...state, Status: "created", ExitCode: 127, Error: "no such file" };
    answers = [send()];
    expect(await read({ follow: true })).toEqual([]);
  });
});

test("an error after the engine's status is thrown", async () => {
  answers = [send(frame(2, "Error grabbing logs: invalid character\n"))];
  await expect(read()).rejects.toThrow("Error grabbing logs: invalid character");
});
