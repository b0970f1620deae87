import type { RequestListener } from "node:http";

import { expect, test } from "vitest";

import { ManualClock } from "../../../../shared/ports/manual-clock.js";
import { KeeperWorld } from "../../../../test/routes/keeper-world.js";
import type { Verdict } from "./core/check-verdict.js";
import { checkName, entersLoopback, isForbidden } from "./name-check.js";

const { signal } = new AbortController();

/** The router is on 127.0.0.1, `other` on 127.0.0.2, and nothing on 127.0.0.3. */
async function check(
  addresses: readonly string[],
  other: RequestListener = () => undefined,
  clock = new ManualClock(),
): Promise<Verdict> {
  await using world = await KeeperWorld.create(clock);
  await world.serve("127.0.0.2", other);
  world.intercept = ({ headers }) =>
    /^[ab]\.example\.com$/.test(headers.host ?? "") ? undefined : "no such host";
  const names: Record<string, readonly string[]> = {
    "a.example.com": addresses,
    "b.example.com": ["127.0.0.1"],
    "dead.example.com": ["127.0.0.3"],
  };
  const resolve = (host: string) => Promise.resolve(names[host] ?? []);
  const options = { clock, httpPort: world.port, httpsPort: world.port, resolve };
  return await checkName("a.example.com", world.certificates().challengeSuffix, options, signal);
}

function redirect(location: string, status = 301): RequestListener {
  return ({ url = "" }, response) =>
    response.writeHead(status, { location: location.replace("/PATH", url) }).end();
}

test.each([
  [["127.0.0.1"], { dead: [], addresses: ["127.0.0.1"] }],
  [["127.0.0.3", "127.0.0.1"], { dead: ["127.0.0.3"], addresses: ["127.0.0.1", "127.0.0.3"] }],
  [[], { problem: "a.example.com has no address in DNS", isFinal: true }],
  [
    ["127.0.0.3"],
    {
      problem: expect.stringContaining("points to 127.0.0.3 (ECONNREFUSED), where nothing answers"),
      dead: ["127.0.0.3"],
    },
  ],
])("the addresses %j", async (addresses, verdict) => {
  expect(await check(addresses)).toEqual(verdict);
});

test.each<[string, RequestListener]>([
  ["another text", (_, response) => response.end("hello")],
  ["another text", (_, response) => response.write("without an end ".repeat(100))],
  ["status 303", redirect("/other", 303)],
  ["status 301", redirect("http://")],
  ["more than 10 redirects", redirect("/other")],
  ["a redirect to neither HTTP nor HTTPS", redirect("ftp://a.example.com/")],
  ["a redirect to a port other than 80 and 443", redirect("http://a.example.com:0/")],
  ["a redirect to an IP address", redirect("http://127.0.0.1/")],
  ["not HTTP", ({ socket }) => socket.end("SSH-2.0\r\n")],
])("one wrong answer forbids an order: %s", async (detail, other) => {
  expect(await check(["127.0.0.1", "127.0.0.2"], other)).toEqual({
    problem: expect.stringContaining(`points to 127.0.0.2 (${detail}), where the answer on port`),
  });
});

test.each([301, 302, 307, 308])(
  "a redirect with %d is followed to another name",
  async (status) => {
    expect(await check(["127.0.0.2"], redirect("//b.example.com/PATH", status))).toEqual({
      dead: [],
      addresses: ["127.0.0.2"],
    });
  },
);

test.each([
  ["http://b.example.com/", "another text"],
  ["https://b.example.com/PATH", "no TLS handshake"],
  ["https://dead.example.com/PATH", "ECONNREFUSED"],
  ["http://absent.example.com/PATH", "its name cannot be resolved"],
])("a redirect to %s ends with: %s", async (location, detail) => {
  expect(await check(["127.0.0.2"], redirect(location))).toEqual({
    problem: expect.stringMatching(`after a redirect to port \\d+: ${detail}`),
  });
});

test("a redirect from elsewhere may not lead to the leader's loopback interface", () => {
  const own = ["127.1.2.3", "::ffff:127.0.0.1", "::1", "::", "0.0.0.0"];
  expect([...own, "10.0.0.1"].filter((to) => entersLoopback("192.0.2.1", to))).toEqual(own);
});

test("a silent address is given up after three seconds", async () => {
  const clock = new ManualClock();
  expect(await check(["127.0.0.2"], () => void clock.advance(3_000), clock)).toEqual({
    problem: expect.stringContaining("127.0.0.2 (timeout)"),
    dead: ["127.0.0.2"],
  });
});

test.each([
  ["ENOTFOUND", { problem: "a has no address in DNS", isFinal: true }],
  ["EAI_AGAIN", { problem: "a cannot be resolved (EAI_AGAIN)" }],
])("the resolver's error %s", async (code, verdict) => {
  const resolve = (): Promise<never> => Promise.reject(Object.assign(new Error(code), { code }));
  expect(await checkName("a", "", { clock: new ManualClock(), resolve }, signal)).toEqual(verdict);
});

test("the system's resolver reads /etc/hosts", async () => {
  const clock = new ManualClock();
  await using world = await KeeperWorld.create(clock);
  const suffix = world.certificates().challengeSuffix;
  expect(
    await checkName("localhost", suffix, { clock, httpPort: world.port }, signal),
  ).toHaveProperty("dead");
});

test("link-local addresses are forbidden in every notation", () => {
  const linkLocal = ["169.254.1.1", "::ffff:169.254.1.1", "fe80::1", "fe80::1%eth0"];
  expect([...linkLocal, "192.0.2.1", "10.0.0.1", "2001:db8::1"].filter(isForbidden)).toEqual(
    linkLocal,
  );
});
