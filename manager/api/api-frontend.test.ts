/** Stalled, half-closed, pipelined and hijacked connections. */
import { createServer, type Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, test } from "vitest";

import { EngineClient } from "../../shared/engine/engine-client.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { openRaw } from "../../test/setup/api-client.js";
import { localClient } from "./access/api-client.js";
import { ApiFrontend } from "./api-frontend.js";
import { RouteRules } from "./core/route-rules.js";
import { PassThrough } from "./engine/pass-through.js";

let made = 0;

function socketPath(): string {
  return join(tmpdir(), `skep-frontend-${process.pid}-${++made}.sock`);
}

interface Opened extends AsyncDisposable {
  readonly path: string;
}

async function openServer(options: {
  readonly own?: ConstructorParameters<typeof ApiFrontend>[0]["own"];
  readonly engineSocket?: string;
  readonly headersTimeoutMs?: number;
}): Promise<Opened> {
  const engine = new EngineClient(() => options.engineSocket, systemClock);
  const server = new ApiFrontend({
    own: options.own ?? ((_request, response) => response.end("own")),
    passThrough: new PassThrough(engine, silentLogger),
    rules: new RouteRules([]),
    localClient: localClient("manager1"),
    clock: systemClock,
    logger: silentLogger,
    ...(options.headersTimeoutMs === undefined
      ? {}
      : { headersTimeoutMs: options.headersTimeoutMs }),
  });
  const path = socketPath();
  await server.listen({ path });
  return { path, [Symbol.asyncDispose]: () => server.close() };
}

/** A stub engine that answers pings; the test handles all other requests. */
async function openEngine(
  answer: ConstructorParameters<typeof ApiFrontend>[0]["own"],
): Promise<Opened & { readonly server: Server }> {
  const server = createServer((request, response) => {
    if (request.url === "/_ping") response.setHeader("Api-Version", "1.41").end("OK");
    else answer(request, response);
  });
  const path = socketPath();
  await new Promise<void>((resolve) => server.listen(path, resolve));
  return {
    path,
    server,
    [Symbol.asyncDispose]: () =>
      new Promise((resolve) => {
        server.close(() => {
          resolve();
        });
        server.closeAllConnections();
      }),
  };
}

test("a connection with incomplete headers is closed", async () => {
  await using frontend = await openServer({ headersTimeoutMs: 100 });
  const raw = openRaw(frontend.path);
  await raw.write("GET /_ping HTTP/1.1\r\nHost: x\r\nX-Slow: ");
  const answer = await raw.closed;
  expect(answer).toMatch(/^HTTP\/1\.1 408 Request Timeout\r\n/);
  expect(answer).toContain('{"message":"Request Timeout"}');
});

test("a client that half-closes after its request gets the response", async () => {
  await using frontend = await openServer({
    own: (_request, response) => {
      setTimeout(() => response.end("late"), 50);
    },
  });
  const raw = openRaw(frontend.path);
  await raw.write("GET /_ping HTTP/1.1\r\nHost: x\r\n\r\n");
  raw.end();
  expect(await raw.closed).toMatch(/late/);
});

test("requests on one connection are routed separately", async () => {
  await using engine = await openEngine((request, response) =>
    response.end(`engine ${request.url ?? ""}`),
  );
  await using frontend = await openServer({ engineSocket: engine.path });
  const raw = openRaw(frontend.path);
  const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`;
  await raw.write(get("/v1.50/containers/json") + get("/v1.50/info") + get("/images/json"));
  const answers = await raw.until(/images/);
  expect(answers).toMatch(
    /engine \/v1\.41\/containers\/json[\s\S]*own[\s\S]*engine \/images\/json/,
  );
  raw.destroy();
});

test("hop-by-hop headers are removed, and all others are forwarded", async () => {
  await using engine = await openEngine((request, response) => {
    response.setHeader("X-Seen", JSON.stringify(request.headers));
    response.setHeader("Docker-Content-Digest", "d");
    response.end();
  });
  await using frontend = await openServer({ engineSocket: engine.path });
  const raw = openRaw(frontend.path);
  await raw.write(
    "POST /images/create HTTP/1.1\r\nHost: x\r\nConnection: keep-alive, X-Own\r\nX-Own: 1\r\nX-Registry-Auth: secret\r\nContent-Length: 0\r\n\r\n",
  );
  const answer = await raw.until(/\r\n\r\n/);
  const seen = JSON.parse(/x-seen: (.*)\r\n/i.exec(answer)?.[1] ?? "{}") as Record<string, string>;
  expect(seen).toMatchObject({
    host: "docker",
    "x-registry-auth": "secret",
    "content-length": "0",
  });
  expect(seen).not.toHaveProperty("x-own");
  expect(answer).toMatch(/docker-content-digest: d\r\n/i);
  expect(answer).toMatch(/api-version: 1\.55\r\n/i);
  raw.destroy();
});

test("a disconnecting client aborts its request to the engine", async () => {
  let left: () => void = () => undefined;
  const gone = new Promise<void>((resolve) => {
    left = resolve;
  });
  await using engine = await openEngine((_request, response) => {
    response.on("close", left);
    response.write("event\n");
  });
  await using frontend = await openServer({ engineSocket: engine.path });
  const raw = openRaw(frontend.path);
  await raw.write("GET /events HTTP/1.1\r\nHost: x\r\n\r\n");
  await raw.until(/event/);
  raw.destroy();
  await gone;
});

test("a response that the engine breaks off is not reported as complete", async () => {
  let breakOff = (): unknown => undefined;
  await using engine = await openEngine((_request, response) => {
    response.write("half");
    breakOff = () => response.destroy();
  });
  await using frontend = await openServer({ engineSocket: engine.path });
  const raw = openRaw(frontend.path);
  await raw.write("GET /containers/x/export HTTP/1.1\r\nHost: x\r\n\r\n");
  await raw.until(/half/);
  breakOff();
  expect(await raw.closed).not.toContain("\r\n0\r\n\r\n");
});

test("an early rejection of an upload by the engine reaches the client", async () => {
  await using engine = await openEngine((_request, response) => {
    response.writeHead(400, { "content-type": "application/json", connection: "close" });
    response.end('{"message":"no"}');
  });
  await using frontend = await openServer({ engineSocket: engine.path });
  const raw = openRaw(frontend.path);
  await raw.write("POST /images/load HTTP/1.1\r\nHost: x\r\nContent-Length: 100000000\r\n\r\n");
  for (let i = 0; i < 4; i++) await raw.write(Buffer.alloc(64 * 1024));
  expect(await raw.until(/"no"/)).toMatch(/^HTTP\/1\.1 400 /);
  raw.destroy();
});

test("closing the server closes attached streams", async () => {
  await using engine = await openEngine((_request, response) => response.end());
  engine.server.on("upgrade", (_request, socket) => {
    socket.on("error", () => undefined);
    socket.on("end", () => socket.end()).resume();
    socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\nhello");
  });
  const frontend = await openServer({ engineSocket: engine.path });
  const raw = openRaw(frontend.path);
  await raw.write(
    "POST /containers/x/attach HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n",
  );
  await raw.until(/hello/);
  await frontend[Symbol.asyncDispose]();
  await raw.closed;
});

test("either direction of an attached stream may end before the other", async () => {
  await using engine = await openEngine((_request, response) => response.end());
  engine.server.on("upgrade", (request, socket, head) => {
    let [body, received] = ["", head.toString()];
    request.on("data", (chunk: Buffer) => (body += chunk.toString()));
    socket.write("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
    socket.on("data", (chunk: Buffer) => {
      received += chunk.toString();
    });
    socket.on("end", () => socket.end(`heard ${body}${received}`));
  });
  await using frontend = await openServer({ engineSocket: engine.path });
  const raw = openRaw(frontend.path);
  await raw.write(
    "POST /exec/x/start HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2\r\n\r\n{}early ",
  );
  await raw.until(/101/);
  await raw.write("late");
  raw.end();
  expect(await raw.closed).toMatch(/heard \{\}early late$/);
});
