/** Visitors during updates and rollbacks, whose requests alternate between two real Caddys. */
import type { RequestListener } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

import { expect, test } from "vitest";

import type { Endpoint } from "../../shared/model/node-networks.js";
import type { ServedRoute } from "../../shared/model/route-table.js";
import { REFRESH_MS } from "../../worker/routes/core/caddy-proxy.js";
import { describeWithCaddy, served, startCaddy, startReplicas } from "./real-caddy.js";

const OLD = ["127.0.0.2", "127.0.0.3", "127.0.0.4"];
const NEW = ["127.0.0.5", "127.0.0.6", "127.0.0.7"];
const RESTORED = ["127.0.0.8"];
const PAGE = { "sec-fetch-dest": "document" };
const FETCH = { "sec-fetch-dest": "empty" };
const SCRIPT = { "sec-fetch-dest": "script" };
const CACHED = "public, max-age=60";

/** Like many single-page applications, it answers every path. Only `/private` must not be cached. */
const app: RequestListener = (request, response) => {
  response.setHeader("cache-control", request.url === "/private" ? "no-store" : CACHED);
  response.write(NEW.includes(request.socket.localAddress ?? "") ? "new" : "old");
  request.pipe(response);
};

function endpointsOf(counts: { old?: number; new?: number; restored?: number }): Endpoint[] {
  const tasks = (addresses: readonly string[], count = 0, revisions = {}) =>
    addresses.slice(0, count).map((address) => ({
      taskId: address,
      addresses: [address],
      state: "serving",
      routed: { serviceId: "web", pool: "main", ...revisions },
    }));
  return [
    ...tasks(OLD, counts.old, { revision: 1 }),
    ...tasks(NEW, counts.new, { revision: 2 }),
    ...tasks(RESTORED, counts.restored, { revision: 3, firstRevision: 1 }),
  ] as unknown as Endpoint[];
}

async function startSite(more: Partial<ServedRoute> = {}) {
  const routers = [await startCaddy(), await startCaddy()];
  const tasks = await startReplicas([...OLD, ...NEW, ...RESTORED], app);
  const routes = [`shop.test:${tasks.port}`, `shop.test/api:${tasks.port}`];
  for (const router of routers)
    await router.load({ routes: routes.map((route) => served(route, more)) });
  const serve = async (counts: Parameters<typeof endpointsOf>[0]) => {
    for (const router of routers) await router.follow(endpointsOf(counts));
    await sleep(REFRESH_MS);
  };
  const visitor = (cookie = "") => {
    let turn = 0;
    return async (headers: Record<string, string>, path = "/", options = {}) => {
      const asking = { headers: { cookie, ...headers }, ...options };
      const answer = await routers[turn++ % 2]!.ask(`http://shop.test${path}`, asking);
      cookie = answer.headers["set-cookie"]?.[0]?.replace(/;.*/, "") ?? cookie;
      return answer;
    };
  };
  const crowd = Array.from({ length: 60 }, () => visitor());
  const all = (headers: Record<string, string>, path?: string) =>
    Promise.all(crowd.map((ask) => ask(headers, path)));
  const versions = async (headers: Record<string, string>, path?: string) =>
    (await all(headers, path)).map(({ text }) => text);
  return { all, serve, tasks, versions, visitor };
}

const distinct = (values: unknown[]) => [...new Set(values.map(String))].sort();
const changed = (before: string[], after: string[]) =>
  distinct(after.filter((version, index) => version !== before[index]));

describeWithCaddy("during an update", () => {
  test.each<[string, Partial<ServedRoute>]>([
    ["a plain route", {}],
    ["a former port", { formerPorts: [1] }],
    ["a time limit", { timeoutMs: 60_000 }],
    ["canaries without a share", { canary: { share: 0, revision: 2 } }],
  ])("a visitor moves only with a page and never back, with %s", async (_, more) => {
    const { serve, versions } = await startSite(more);
    await serve({ old: 2, new: 1 });
    expect(distinct(await versions(FETCH))).toEqual(["old"]);
    const first = await versions(PAGE);
    expect(distinct(first)).toEqual(["new", "old"]);
    expect(await versions(PAGE)).toEqual(first);

    await serve({ old: 1, new: 2 });
    expect(await versions(SCRIPT, "/app.js")).toEqual(first);
    expect(await versions(FETCH, "/api")).toEqual(first);
    const second = await versions({ accept: "text/html" });
    expect(changed(first, second)).toEqual(["new"]);
    expect(await versions({}, "/app.js")).toEqual(second);

    await serve({ old: 2, new: 1 });
    expect(await versions(PAGE)).toEqual(second);
    await serve({ new: 3 });
    expect(distinct(await versions(FETCH))).toEqual(["new"]);
  });

  test("a rollback keeps the visitors of the restored version, and moves the others with a page", async () => {
    const { serve, versions } = await startSite();
    await serve({ old: 1, new: 2 });
    const first = await versions(PAGE);
    await serve({ old: 1, new: 2, restored: 1 });
    expect(await versions(FETCH)).toEqual(first);
    expect(changed(first, await versions(PAGE))).toEqual(["old"]);
  });

  test("only pages and responses that no cache keeps set the cookie", async () => {
    const { all, serve, visitor } = await startSite();
    const cookiesOf = async (headers: Record<string, string>, path = "/") => {
      const answer = await visitor()(headers, path);
      expect(answer.headers["cache-control"]).toBe(path === "/private" ? "no-store" : CACHED);
      expect(answer.headers.vary).toBeUndefined();
      return answer.headers["set-cookie"];
    };
    await serve({ old: 3 });
    expect(await cookiesOf(PAGE)).toBeUndefined();

    await serve({ old: 2, new: 1 });
    const cookie = [expect.stringMatching(/^skep-version-web=\w{4}\.[12]; Path=\/; HttpOnly/)];
    expect(await cookiesOf(PAGE)).toEqual(cookie);
    expect(await cookiesOf({}, "/private")).toEqual(cookie);
    expect(await cookiesOf({})).toBeUndefined();
    expect(await cookiesOf(SCRIPT)).toBeUndefined();
    await all(PAGE);
    expect(distinct((await all(PAGE)).map(({ headers }) => headers["set-cookie"]))).toEqual([
      "undefined",
    ]);

    await serve({ old: 2, restored: 1 });
    expect(await cookiesOf(PAGE)).toBeUndefined();
  });

  test("programs reach both versions, and stay with one if they keep cookies", async () => {
    const { serve, versions } = await startSite();
    await serve({ old: 2, new: 1 });
    const first = await versions({}, "/private");
    expect(distinct(first)).toEqual(["new", "old"]);
    expect(await versions({}, "/private")).toEqual(first);
  });

  test("the visitors of promoted canaries stay with them", async () => {
    const { serve, visitor } = await startSite();
    await serve({ old: 3, new: 1 });
    expect((await visitor("skep-canary-web=2.ffff.canary")(FETCH)).text).toBe("new");
    expect((await visitor("skep-canary-web=2.0000.main")(FETCH)).text).toBe("old");
    expect((await visitor("skep-canary-web=1.0000.canary")(FETCH)).text).toBe("old");
  });

  test.each(["ffff.9", "{env.HOME}", "0000."])("the cookie %s counts as none", async (value) => {
    const { serve, visitor } = await startSite();
    await serve({ old: 2, new: 1 });
    expect((await visitor(`skep-version-web=${value}`)(FETCH)).text).toBe("old");
  });

  test("a request keeps its body, and goes to the other version if its own is gone", async () => {
    const { serve, tasks, visitor } = await startSite();
    await serve({ old: 2, new: 1 });
    const post = () =>
      visitor("skep-version-web=0000.2")(FETCH, "/", { method: "POST", body: "!" });
    expect((await post()).text).toBe("new!");
    tasks.stop(NEW[0]!);
    await sleep(REFRESH_MS);
    expect((await post()).text).toBe("old!");
  });
});
