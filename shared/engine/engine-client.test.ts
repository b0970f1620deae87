import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { reply, ScriptedEngine } from "../../test/scripted-engine.js";
import { EngineUnavailableError } from "../errors/engine-errors.js";
import { Measurements } from "../metrics/measurements.js";
import { ManualClock } from "../ports/manual-clock.js";
import { systemClock } from "../ports/system-clock.js";
import { EngineClient, EngineResponseError, EngineTimeoutError } from "./engine-client.js";
import { jsonLines } from "./engine-messages.js";

const NEVER = new AbortController().signal;
const PING = { method: "GET", path: "/_ping" } as const;

let engine: ScriptedEngine;
let client: EngineClient;

beforeEach(async () => {
  engine = await ScriptedEngine.listen((_request, response) => {
    reply(response, 200, { fine: true });
  });
  client = new EngineClient(() => engine.socketPath, systemClock);
});

afterEach(() => engine.close());

async function failure(promise: Promise<unknown>): Promise<Error> {
  return promise.then(
    () => new Error("it did not fail"),
    (cause: unknown) => cause as Error,
  );
}

test("sends query and body, and reads the response", async () => {
  let body = "";
  engine.answer = (request, response) => {
    request.on("data", (chunk) => (body += String(chunk)));
    request.on("end", () => reply(response, 201, { Id: "c1" }));
  };
  const request = {
    method: "POST",
    path: "/containers/create",
    query: { name: "web.1" },
    body: { Image: "x" },
  } as const;
  expect(await client.request(request, NEVER)).toEqual({ Id: "c1" });
  expect(engine.requests).toEqual(["POST /containers/create?name=web.1"]);
  expect(JSON.parse(body)).toEqual({ Image: "x" });
});

test("a request without a body sends none", async () => {
  let length = "none";
  engine.answer = (request, response) => {
    length = request.headers["content-length"] ?? "none";
    reply(response, 204, "");
  };
  await client.request({ method: "POST", path: "/containers/a/start", query: { t: 1 } }, NEVER);
  expect(length).toBe("0");
});

test("does not follow DOCKER_HOST, which may be our own socket", async () => {
  const before = process.env["DOCKER_HOST"];
  process.env["DOCKER_HOST"] = "tcp://127.0.0.1:1";
  try {
    const another = new EngineClient(() => engine.socketPath, systemClock);
    expect(await another.request(PING, NEVER)).toEqual({ fine: true });
  } finally {
    if (before === undefined) Reflect.deleteProperty(process.env, "DOCKER_HOST");
    else process.env["DOCKER_HOST"] = before;
  }
});

describe("an error response", () => {
  test.each([
    [404, "No such container: x"],
    [409, "Conflict. The container name is already in use"],
    [500, "driver failed programming external connectivity"],
  ])("with status %i has the engine's message: %s", async (status, message) => {
    engine.answer = (_request, response) => {
      reply(response, status, { message });
    };
    const error = await failure(client.request(PING, NEVER));
    expect(error).toBeInstanceOf(EngineResponseError);
    expect(error).toMatchObject({ message, httpStatus: status });
    const streamed = await failure(client.bytes(PING, NEVER));
    expect(streamed).toMatchObject({ message, httpStatus: status });
  });

  test.each([
    [503, "anything"],
    [500, "ttrpc: closed: unknown"],
    [500, "the daemon is shutting down"],
  ])("of an engine that shuts down (%i, %s) is no refusal", async (status, message) => {
    engine.answer = (_request, response) => {
      reply(response, status, { message });
    };
    const error = await failure(client.request(PING, NEVER));
    expect(error).toBeInstanceOf(EngineUnavailableError);
  });
});

describe("an unavailable engine", () => {
  test("is reported with its socket", async () => {
    const nobody = new EngineClient(() => "/no/such.sock", systemClock);
    const error = await failure(nobody.request(PING, NEVER));
    expect(error).toBeInstanceOf(EngineUnavailableError);
    expect(error.message).toBe(
      "Cannot connect to the Docker daemon at unix:///no/such.sock. Is the docker daemon running?",
    );
  });

  test("closes the connection before it responds", async () => {
    engine.answer = (request) => {
      request.socket.destroy();
    };
    expect(await failure(client.request(PING, NEVER))).toBeInstanceOf(EngineUnavailableError);
  });

  test.each(["hangs up", "says no more"])("and %s in the middle of an answer", async (how) => {
    engine.answer = (request, response) => {
      response.writeHead(200, { "content-length": 1000 });
      response.write("{");
      if (how === "hangs up") setImmediate(() => request.socket.destroy());
    };
    const request = how === "hangs up" ? PING : { ...PING, limitMs: 200 };
    const error = await failure(client.request(request, NEVER));
    expect(error).toBeInstanceOf(EngineUnavailableError);
  });

  test("never responds: the request times out", async () => {
    engine.answer = () => undefined;
    const error = await failure(client.request({ ...PING, limitMs: 50 }, NEVER));
    expect(error).toBeInstanceOf(EngineTimeoutError);
    expect(error.message).toMatch(/did not answer within 50 ms/);
  });
});

test("the caller's signal ends a request with the signal's reason", async () => {
  engine.answer = () => undefined;
  const off = new AbortController();
  const asking = client.request(PING, off.signal);
  off.abort(new Error("called off"));
  expect((await failure(asking)).message).toBe("called off");
  expect((await failure(client.request(PING, off.signal))).message).toBe("called off");
});

test.each(["/containers/create", "/networks/create"])(
  "%s is not aborted once it was sent, because the engine would complete it unnoticed",
  async (path) => {
    const off = new AbortController();
    engine.answer = (_request, response) => {
      off.abort(new Error("called off"));
      reply(response, 201, { Id: "c1" });
    };
    const create = { method: "POST", path } as const;
    expect(await client.request(create, off.signal)).toEqual({ Id: "c1" });
    expect((await failure(client.request(create, off.signal))).message).toBe("called off");
    expect(engine.requests).toHaveLength(1);
  },
);

describe("a streamed response", () => {
  test("has no deadline once it has started, and ends with its signal", async () => {
    const clock = new ManualClock();
    client = new EngineClient(() => engine.socketPath, clock);
    let finishLine = (): unknown => undefined;
    engine.answer = (_request, response) => {
      response.writeHead(200);
      response.write('{"n":1}\n{"n"');
      finishLine = () => response.write(":2}\n");
    };
    const off = new AbortController();
    const seen: unknown[] = [];
    const reading = (async () => {
      for await (const value of jsonLines(
        await client.bytes({ ...PING, limitMs: 100 }, off.signal),
      )) {
        seen.push(value);
        await clock.advance(150);
        if (seen.length === 1) finishLine();
        else off.abort(new Error("enough"));
      }
    })();
    expect((await failure(reading)).message).toBe("enough");
    expect(seen).toEqual([{ n: 1 }, { n: 2 }]);
  });

  test("that is interrupted throws, one that ended does not", async () => {
    engine.answer = (request, response) => {
      response.write('{"n":1}\n');
      setImmediate(() => request.socket.destroy());
    };
    const reading = (async () => {
      for await (const value of jsonLines(await client.bytes(PING, NEVER)))
        expect(value).toEqual({ n: 1 });
    })();
    expect(await failure(reading)).toBeInstanceOf(EngineUnavailableError);
    engine.answer = (_request, response) => {
      response.end('{"n":1}');
    };
    for await (const value of jsonLines(await client.bytes(PING, NEVER)))
      expect(value).toEqual({ n: 1 });
  });
});

/** Answers as moby's version check does (`daemon/server/middleware/version.go`). */
function answerAs(oldest: number, newest: number): void {
  engine.answer = (request, response) => {
    const asked = Number(/^\/v1\.(\d+)\//.exec(request.url ?? "")?.[1] ?? newest);
    response.setHeader("api-version", `1.${newest}`);
    if (asked < oldest) reply(response, 400, { message: `client version 1.${asked} is too old` });
    else if (asked > newest)
      reply(response, 400, { message: `client version 1.${asked} is too new` });
    else reply(response, 200, { asked });
  };
}

describe("the API version", () => {
  test.each([
    ["an old engine", 12, 41, 41],
    ["a newer engine than this client", 24, 99, 55],
  ])("of %s is one that both support", async (_engine, oldest, newest, used) => {
    answerAs(oldest, newest);
    expect(await client.negotiate(NEVER)).toEqual({ major: 1, minor: used });
    expect(await client.request(PING, NEVER)).toEqual({ asked: used });
  });

  test.each<[string, [number, number], [number, number], number]>([
    ["upgraded from 24.0 to 29.0", [24, 43], [44, 52], 52],
    ["downgraded from 28.0 to 26.1", [24, 48], [24, 45], 45],
  ])("is negotiated again with an engine that was %s", async (_how, before, after, used) => {
    answerAs(...before);
    await client.negotiate(NEVER);
    answerAs(...after);
    await expect(client.request(PING, NEVER)).rejects.toThrow(/client version/);
    expect(await client.negotiate(NEVER)).toEqual({ major: 1, minor: used });
    expect(await client.request(PING, NEVER)).toEqual({ asked: used });
  });
});

test("the engine's versions are cached, but not across a lost connection", async () => {
  answerAs(24, 43);
  const versions = { apiVersion: "1.43", builderVersion: undefined };
  expect(await client.versions(1_000)).toEqual(versions);
  expect(await client.versions(1_000)).toEqual(versions);
  expect(engine.requests).toEqual(["GET /_ping"]);
  engine.answer = (request) => {
    request.socket.destroy();
  };
  await expect(client.request(PING, NEVER)).rejects.toThrow(/Is the docker daemon running/);
  answerAs(44, 52);
  expect(await client.versions(1_000)).toMatchObject({ apiVersion: "1.52" });
});

test("a host without an engine has no versions, and refuses requests", async () => {
  const without = new EngineClient(() => undefined, systemClock);
  await expect(without.versions(1_000)).rejects.toThrow(/no container engine/);
  await expect(without.request(PING, NEVER)).rejects.toThrow(/no container engine/);
});

test("requests are counted by route and outcome, cancelled ones not at all", async () => {
  const measurements = new Measurements();
  client = new EngineClient(() => engine.socketPath, systemClock, measurements);
  const inspect = { method: "GET", path: "/containers/c1/json" } as const;
  await client.request(inspect, NEVER);
  engine.answer = (_request, response) => {
    reply(response, 404, { message: "no such container" });
  };
  await failure(client.request({ ...inspect, path: "/containers/c2/json" }, NEVER));
  engine.answer = () => undefined;
  await failure(client.request({ ...PING, limitMs: 20 }, NEVER));
  await failure(client.request(PING, AbortSignal.timeout(20)));
  const counts = (await measurements.engineRequests.get()).values.map(
    ({ labels, value }) => [...Object.values(labels), value] as const,
  );
  expect(counts).toEqual([
    ["GET", "/containers/{id}/json", "answered", 1],
    ["GET", "/containers/{id}/json", "refused", 1],
    ["GET", "/_ping", "failed", 1],
  ]);
});
