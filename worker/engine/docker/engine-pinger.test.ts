import { once } from "node:events";

import { afterEach, beforeEach, expect, test } from "vitest";

import { EngineClient } from "../../../shared/engine/engine-client.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { reply, ScriptedEngine, type ScriptedResponse } from "../../../test/scripted-engine.js";
import { EnginePinger } from "./engine-pinger.js";

let engine: ScriptedEngine;
let pinger: EnginePinger;
let end: AbortController;
let connections: Set<Parameters<ScriptedResponse>[0]["socket"]>;

const pingerOf = (path: string) =>
  new EnginePinger(new EngineClient(() => path, systemClock), path);

beforeEach(async () => {
  connections = new Set();
  engine = await ScriptedEngine.listen((request, response) => {
    connections.add(request.socket);
    response.end("OK");
  });
  pinger = pingerOf(engine.socketPath);
  end = new AbortController();
});

afterEach(() => engine.close());

test("pings share one connection, which the signal closes", async () => {
  for (let i = 0; i < 3; i++) await pinger.ping(end.signal);
  expect(engine.requests).toEqual(["HEAD /_ping", "HEAD /_ping", "HEAD /_ping"]);
  expect(connections.size).toBe(1);
  end.abort();
  await Promise.all([...connections].map((socket) => once(socket, "close")));
});

test("a connection that the engine has closed is no failure", async () => {
  await pinger.ping(end.signal);
  for (const socket of connections) socket.destroy();
  await pinger.ping(end.signal);
  await pinger.ping(end.signal);
  expect(engine.requests).toHaveLength(3);
  expect(engine.requests.at(-1)).toBe("HEAD /_ping");
});

test("a proxy that refuses HEAD is asked with GET", async () => {
  engine.answer = ({ method }, response) => reply(response, method === "HEAD" ? 405 : 200, {});
  await pinger.ping(end.signal);
  expect(engine.requests).toEqual(["HEAD /_ping", "GET /_ping"]);
});

test("an error names its cause", async () => {
  engine.answer = (_request, response) => reply(response, 500, { message: "out of memory" });
  await expect(pinger.ping(end.signal)).rejects.toThrow("out of memory");
  await expect(pingerOf(`${engine.socketPath}.gone`).ping(end.signal)).rejects.toThrow(
    "Is the docker daemon running?",
  );
});

test("the signal of a ping ends it while the engine hangs", async () => {
  await pinger.ping(new AbortController().signal);
  engine.answer = () => end.abort(new Error("too late"));
  await expect(pinger.ping(end.signal)).rejects.toThrow("too late");
});
