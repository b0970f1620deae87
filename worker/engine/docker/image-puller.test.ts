import { EventEmitter, once, setMaxListeners } from "node:events";
import type { ServerResponse } from "node:http";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { EngineClient } from "../../../shared/engine/engine-client.js";
import type { ImageRequest } from "../../../shared/model/image-request.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { reply, ScriptedEngine } from "../../../test/scripted-engine.js";
import { ImagePuller } from "./image-puller.js";

const NEVER = new AbortController().signal;
setMaxListeners(0, NEVER);
const DENIED = "pull access denied for skep/x, repository does not exist";

let engine: ScriptedEngine;
let images: ImagePuller;

beforeEach(async () => {
  engine = await ScriptedEngine.listen((_request, response) => {
    pulled(response);
  });
  images = new ImagePuller(new EngineClient(() => engine.socketPath, systemClock), silentLogger);
});

afterEach(() => engine.close());

function pulled(response: ServerResponse): void {
  response.writeHead(200);
  response.write('{"status":"Pulling from skep/x"}\n{"status":');
  response.end('"Status: Downloaded newer image"}\n');
}

function request(image: string, revision = "s/1"): ImageRequest {
  return { image, revision };
}

describe("an image with a tag", () => {
  test("is pulled once per revision, for any number of tasks", async () => {
    const tasks = Array.from({ length: 30 }, () => images.refresh(request("skep/x:1"), NEVER));
    await Promise.all(tasks);
    await images.refresh(request("skep/x:1"), NEVER);
    expect(engine.requests).toHaveLength(1);
    await images.refresh(request("skep/x:1", "s/2"), NEVER);
    expect(engine.requests).toHaveLength(2);
  });

  test.each([
    ["always", 2],
    ["missing", 0],
    ["never", 0],
  ])("with the pull policy %s is pulled %i times for two tasks", async (pull, times) => {
    for (let task = 0; task < 2; task++)
      await images.refresh({ ...request("skep/x:1"), pull }, NEVER);
    expect(engine.requests).toHaveLength(times);
  });

  test("is pulled for the platform of its task", async () => {
    await images.refresh({ ...request("skep/x:1"), platform: "linux/arm/v6" }, NEVER);
    expect(engine.requests[0]).toContain("platform=linux/arm/v6");
  });

  test("that cannot be pulled is left to the local one, without another attempt", async () => {
    engine.answer = (_request, response) => {
      reply(response, 404, { message: DENIED });
    };
    await images.refresh(request("skep/x:1"), NEVER);
    await images.refresh(request("skep/x:1"), NEVER);
    expect(engine.requests).toHaveLength(1);
  });

  test("that was pulled in advance, or before a restart, needs no registry", async () => {
    await images.prefetch(request("skep/x:1"), NEVER);
    expect(engine.requests).toHaveLength(1);
    images.markPulled(request("skep/x:2"));
    await images.refresh(request("skep/x:1"), NEVER);
    await images.refresh(request("skep/x:2"), NEVER);
    expect(engine.requests).toHaveLength(1);
  });

  test.each([
    [200, 0],
    [404, 1],
  ])(
    "with the policy missing and the status %i is pulled in advance %i times",
    async (status, times) => {
      engine.answer = ({ method }, response) =>
        method === "GET" ? reply(response, status, {}) : pulled(response);
      await images.prefetch({ ...request("skep/x:1"), pull: "missing" }, NEVER);
      expect(engine.requests.filter((line) => line.includes("/images/create"))).toHaveLength(times);
    },
  );

  test("is pulled for its task if that failed in advance", async () => {
    engine.answer = (_request, response) => reply(response, 500, { message: "timeout" });
    await images.prefetch(request("skep/x:1"), NEVER);
    await images.refresh(request("skep/x:1"), NEVER);
    expect(engine.requests).toHaveLength(2);
  });

  test("is pulled again after a new login", async () => {
    engine.answer = (_request, response) => {
      reply(response, 404, { message: DENIED });
    };
    await images.refresh(request("skep/x:1"), NEVER);
    const auths = ['{"username":"ann","password":"x"}'];
    await images.refresh({ ...request("skep/x:1"), auths }, NEVER);
    expect(engine.requests).toHaveLength(3); // with the login, then without
    await images.refresh({ ...request("skep/x:1"), auths }, NEVER);
    expect(engine.requests).toHaveLength(3);
  });
});

test.each([
  `skep/x@sha256:${"a".repeat(64)}`,
  `skep/x:1@sha256:${"a".repeat(64)}`,
  `sha256:${"b".repeat(64)}`,
  "c".repeat(64),
])("an immutable image is not pulled again: %s", async (image) => {
  await images.refresh(request(image), NEVER);
  expect(engine.requests).toEqual([]);
});

test.each([
  ["skep/x", "fromImage=skep/x&tag=latest"],
  ["skep/x:1", "fromImage=skep/x&tag=1"],
  ["registry:5000/x", "fromImage=registry:5000/x&tag=latest"],
  ["registry:5000/x:2", "fromImage=registry:5000/x&tag=2"],
  ["skep/x:1@sha256:abc", "fromImage=skep/x&tag=sha256:abc"],
])("%s is pulled as %s", async (image, query) => {
  await images.pull(request(image), NEVER);
  expect(engine.requests).toEqual([`POST /images/create?${query}`]);
});

describe("a failed pull", () => {
  test("names the image and the registry's message", async () => {
    engine.answer = (_request, response) => {
      reply(response, 404, { message: DENIED });
    };
    const fetching = images.pull(request("skep/x:1"), NEVER);
    await expect(fetching).rejects.toThrow(
      `No such image: skep/x:1 (registry docker.io: ${DENIED}; if it needs a login: skep registry login docker.io)`,
    );
  });

  test.each([
    { error: "no space left on device" },
    { errorDetail: { message: "no space left on device" } },
  ])("reported in the last line is detected: %j", async (failure) => {
    engine.answer = (_request, response) => {
      response.end(`{"status":"Pulling"}\n${JSON.stringify(failure)}`);
    };
    const fetching = images.pull(request("skep/x:1"), NEVER);
    await expect(fetching).rejects.toThrow(
      "No such image: skep/x:1 (registry docker.io: no space left on device)",
    );
  });

  test("of an unavailable engine is no missing image", async () => {
    engine.answer = (request) => {
      request.socket.destroy();
    };
    await expect(images.refresh(request("skep/x:1"), NEVER)).rejects.toMatchObject({
      code: "unavailable",
    });
  });

  test("in the middle of its stream is no missing image either", async () => {
    engine.answer = (request, response) => {
      response.writeHead(200);
      response.write('{"status":"Pulling"}\n');
      setImmediate(() => request.socket.destroy());
    };
    await expect(images.refresh(request("skep/x:1"), NEVER)).rejects.toMatchObject({
      code: "unavailable",
    });
  });
});

describe("registry credentials", () => {
  const IMAGE = "registry.test:5000/x:1";
  const [expired, valid] = ['{"password":"expired"}', '{"password":"valid"}'];
  let sent: (string | undefined)[];

  beforeEach(() => {
    sent = [];
    engine.answer = (received, response) => {
      const header = received.headers["x-registry-auth"];
      const auth = header && Buffer.from(String(header), "base64url").toString();
      sent.push(auth);
      if (auth === valid) pulled(response);
      else reply(response, 500, { message: auth ? "denied: token has expired" : "no basic auth" });
    };
  });

  test("are tried in their order", async () => {
    await images.pull({ ...request(IMAGE), auths: [expired, valid] }, NEVER);
    expect(sent).toEqual([expired, valid]);
  });

  test("that are all refused end with a pull without any, and the first reason", async () => {
    const pull = images.pull({ ...request(IMAGE), auths: [expired] }, NEVER);
    await expect(pull).rejects.toThrow(
      `No such image: ${IMAGE} (registry registry.test:5000: denied: token has expired; if it needs a login: skep registry login registry.test:5000)`,
    );
    expect(sent).toEqual([expired, undefined]);
  });

  test("are not tried after a failure that is no refusal", async () => {
    engine.answer = (_received, response) => {
      reply(response, 500, { message: "no space left on device" });
    };
    const failure = await images.refresh({ ...request(IMAGE), auths: [expired, valid] }, NEVER);
    expect(failure?.message).toContain("(registry registry.test:5000: no space left on device)");
    expect(engine.requests).toHaveLength(1);
  });
});

test("a pull continues while a task needs it, and is aborted afterwards", async () => {
  const engineSide = new EventEmitter();
  const begun = once(engineSide, "begun");
  const ended = once(engineSide, "ended");
  engine.answer = (request, response) => {
    response.writeHead(200);
    response.write('{"status":"Pulling"}\n');
    request.socket.once("close", () => engineSide.emit("ended"));
    engineSide.emit("begun");
  };
  const [one, two] = [new AbortController(), new AbortController()];
  const first = images.pull(request("skep/x:1"), one.signal);
  const second = images.pull(request("skep/x:1"), two.signal);
  await begun;
  one.abort(new Error("first called off"));
  await expect(first).rejects.toThrow("first called off");
  two.abort(new Error("second called off"));
  await expect(second).rejects.toThrow("second called off");
  await ended;
  expect(engine.requests).toHaveLength(1);
});
