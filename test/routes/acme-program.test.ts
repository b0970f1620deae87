/** The built ACME client against servers that misbehave, as Pebble never does. */
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import { ACME_CLIENT } from "../../deploy/lab/built-programs.js";
import { callAcme } from "../../manager/features/routes/certificates/acme-program.js";
import { closedAddress } from "../setup/closed-address.js";

function register(
  directory: string,
  { program = ACME_CLIENT, signal = new AbortController().signal } = {},
): Promise<unknown> {
  return callAcme({ step: "register", directory, email: "" }, { program, roots: "", signal });
}

/** @returns the URL of the directory */
async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

test("repeats a request with a bad nonce, and reports a rate limit with its time", async () => {
  const errors = ["badNonce", "rateLimited"];
  const url: string = await serve(({ method }, response) => {
    response.writeHead(method === "POST" ? 400 : 200, {
      "replay-nonce": "n",
      "retry-after": "7200",
    });
    const body =
      method === "POST"
        ? { type: `urn:ietf:params:acme:error:${errors.shift()}`, detail: "too\n\u001Bmany" }
        : { newNonce: url, newAccount: url, newOrder: url };
    response.end(JSON.stringify(body));
  });
  expect(await register(url)).toEqual({
    kind: "rate-limited",
    problem: `${url} answered: too many`,
    retryAfterMs: 7_200_000,
  });
});

test.each([
  [200, "<html>", "its answer is not JSON"],
  [200, "{}", "it is not an ACME directory"],
  [404, "<html>", "answered: status 404"],
  [503, "null", "answered: status 503"],
])("the answer %d %s spends nothing", async (status, body, problem) => {
  const url = await serve((_, response) => response.writeHead(status).end(body));
  expect(await register(url)).toEqual({
    kind: "unavailable",
    problem: expect.stringContaining(problem),
  });
});

test("names an unreachable directory, and a missing program", async () => {
  const url = `https://${await closedAddress()}/`;
  expect([await register(url), await register(url, { program: "/absent.js" })]).toEqual([
    { kind: "unavailable", problem: expect.stringContaining("ECONNREFUSED") },
    { kind: "unavailable", problem: "the ACME client /absent.js failed (1)" },
  ]);
});

test("ends the program with the leadership", async () => {
  const term = new AbortController();
  let closed: Promise<unknown> | undefined;
  const url = await serve((_, response) => {
    closed = once(response, "close");
    term.abort(new Error("deposed"));
  });
  const startMs = performance.now();
  await expect(register(url, { signal: term.signal })).rejects.toThrow("deposed");
  await closed;
  expect(performance.now() - startMs).toBeLessThan(30_000); // the program's own timeout
});
