import { once } from "node:events";
import { createServer, type IncomingMessage, request } from "node:http";
import type { AddressInfo } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import { LoopbackRegistry, relayTo } from "./loopback-registry.js";

test("only a client with the engine's login gets an answer", async () => {
  using registry = await LoopbackRegistry.open((_request, response) => response.end("layer"));
  const { username, password } = loginOf(registry);
  const statusWith = async (words?: string): Promise<number> => {
    const headers = words === undefined ? {} : { authorization: `Basic ${btoa(words)}` };
    return (await fetch(`http://${registry.host}/v2/`, { headers })).status;
  };
  expect(await statusWith()).toBe(401);
  expect(await statusWith(`${username}:${"x".repeat(password!.length)}`)).toBe(401);
  expect(await statusWith(`${username}:${password}`)).toBe(200);
});

test("another port is used if the preferred one is taken", async () => {
  using first = await LoopbackRegistry.open(() => undefined);
  using second = await LoopbackRegistry.open(() => undefined, Number(first.host.split(":")[1]));
  expect(second.host).not.toBe(first.host);
});

test("an upload gets an answer when its manager dies in the middle of it", async () => {
  const manager = createServer((upload) => upload.once("data", () => upload.socket.destroy()));
  await once(manager.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void manager.close());
  const { port } = manager.address() as AddressInfo;
  using registry = await LoopbackRegistry.open(
    relayTo((options) => request({ ...options, host: "127.0.0.1", port })),
  );
  const { username, password } = loginOf(registry);
  const options = { method: "PATCH", auth: `${username}:${password}` };
  const sent = request(`http://${registry.host}/v2/`, options).end(Buffer.alloc(50_000_000));
  const [answer] = (await once(sent, "response")) as [IncomingMessage];
  expect(answer.statusCode).toBe(503);
});

function loginOf({ headers }: LoopbackRegistry): Record<string, string> {
  const [login = ""] = Object.values(headers);
  return JSON.parse(Buffer.from(login, "base64url").toString()) as Record<string, string>;
}
