import { expect, test } from "vitest";

import { LoopbackRegistry } from "./loopback-registry.js";

test("only a client with the engine's login gets an answer", async () => {
  using registry = await LoopbackRegistry.open((_request, response) => response.end("layer"));
  const [login = ""] = Object.values(registry.headers);
  const { username, password } = JSON.parse(Buffer.from(login, "base64url").toString()) as Record<
    string,
    string
  >;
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
