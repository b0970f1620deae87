import { afterEach, beforeEach, expect, test } from "vitest";

import { EngineClient } from "../../../shared/engine/engine-client.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { reply, ScriptedEngine } from "../../../test/scripted-engine.js";
import { LogLimits } from "./log-limits.js";

const NEVER = new AbortController().signal;
const CONFIG = { Image: "app", HostConfig: { Init: true } };

let engine: ScriptedEngine;
let logs: LogLimits;
let defaults: object;

beforeEach(async () => {
  engine = await ScriptedEngine.listen((_request, response) => {
    reply(response, 200, { HostConfig: { LogConfig: defaults } });
  });
  logs = new LogLimits(new EngineClient(() => engine.socketPath, systemClock));
});

afterEach(() => engine.close());

test("logs that the engine would keep for ever get a limit", async () => {
  defaults = { Type: "json-file", Config: {} };
  expect(logs.withLimits(CONFIG)).toBe(CONFIG); // not known yet
  expect(await logs.lacksLimits("c1", CONFIG, NEVER)).toBe(true);
  expect(logs.withLimits(CONFIG)).toEqual({
    Image: "app",
    HostConfig: {
      Init: true,
      LogConfig: { Type: "json-file", Config: { "max-size": "20m", "max-file": "5" } },
    },
  });
  const own = { HostConfig: { LogConfig: { Type: "syslog" } } };
  expect(logs.withLimits(own)).toBe(own);
});

test("so do those of containers that were created at the same time as the first", async () => {
  defaults = { Type: "json-file", Config: {} };
  await logs.lacksLimits("c1", CONFIG, NEVER);
  expect(await logs.lacksLimits("c2", CONFIG, NEVER)).toBe(true);
  expect(await logs.lacksLimits("c3", logs.withLimits(CONFIG), NEVER)).toBe(false);
});

test("so does a service that names json-file, whatever the engine's own driver is", async () => {
  defaults = { Type: "journald", Config: {} };
  await logs.lacksLimits("c1", CONFIG, NEVER);
  defaults = { Type: "json-file", Config: {} };
  const named = { HostConfig: { LogConfig: defaults } };
  expect(await logs.lacksLimits("c2", named, NEVER)).toBe(true);
  expect(logs.withLimits(named)).toHaveProperty("HostConfig.LogConfig.Config.max-size", "20m");
  expect(logs.withLimits(CONFIG)).toBe(CONFIG);
});

test.each([
  ["the engine's limit", { Type: "json-file", Config: { "max-size": "1g" } }],
  ["another driver", { Type: "journald", Config: {} }],
])("%s is left as it is", async (_what, configured) => {
  defaults = configured;
  expect(await logs.lacksLimits("c1", CONFIG, NEVER)).toBe(false);
  expect(logs.withLimits(CONFIG)).toBe(CONFIG);
  await logs.lacksLimits("c2", CONFIG, NEVER);
  expect(engine.requests.filter((request) => request.includes("/containers/"))).toHaveLength(1);
});
