/** Visitors with cookies, whose requests alternate between two real Caddys. */
import type { RequestListener } from "node:http";

import { expect, test } from "vitest";

import type { ServedRoute } from "../../../shared/model/route-table.js";
import { REFRESH_MS } from "../../../worker/routes/core/caddy-proxy.js";
import { describeWithCaddy, served, startCaddy, startReplicas } from "../../routes/real-caddy.js";

const STABLE = ["127.0.0.2", "127.0.0.3"];
const CANARIES = ["127.0.0.4", "127.0.0.5"];
const ALL = [...STABLE, ...CANARIES];
const PAGE = { "sec-fetch-dest": "document" };
const SCRIPT = { "sec-fetch-dest": "script" };
const CACHED = "public, max-age=60";

const app: RequestListener = ({ socket, url = "" }, response) => {
  const task = socket.localAddress ?? "";
  const version = CANARIES.includes(task) ? "new" : "old";
  const status = url.endsWith(".js") && url !== `/${version}.js` ? 404 : 200;
  const headers = {
    task,
    "cache-control": CACHED,
    "content-type": "text/html",
    "set-cookie": "own=1",
  };
  if (url === "/drop") socket.destroy();
  else response.writeHead(status, headers).end(version);
};

/** Caddy then looks up the tasks for each request, so that a change of them applies at once. */
const withoutCache = (json: string) =>
  json.replaceAll(`"refresh":"${REFRESH_MS}ms"`, '"refresh":"1ns"');

async function startSite(options: string, first: Partial<ServedRoute> = {}) {
  const routers = [await startCaddy(), await startCaddy()];
  const [tasks, other] = [await startReplicas(ALL, app), await startReplicas(ALL, app)];
  const load = async (more: Partial<ServedRoute>, port = tasks.port) => {
    const ends = [`:${port}`, `/api:${port}`, `/other:${other.port}`];
    const routes = ends.map((end) => served(`shop.test${end}${options}`, more));
    for (const router of routers) await router.load({ routes }, { edit: withoutCache });
  };
  const serve = (main: readonly string[]) => {
    for (const { pools } of routers) Object.assign(pools, { main, canary: CANARIES });
  };
  const visitor = () => {
    const jar = new Map<string | undefined, string>();
    let turn = 0;
    return async (path = "/", more: Record<string, string> = {}) => {
      const headers = { cookie: [...jar.values()].join("; "), ...more };
      const answer = await routers[turn++ % 2]!.ask(`http://shop.test${path}`, { headers });
      for (const line of answer.headers["set-cookie"] ?? [])
        jar.set(line.split("=")[0], line.replace(/;.*/, ""));
      return answer;
    };
  };
  const crowd = Array.from({ length: 100 }, visitor);
  const all = (path?: string, headers = {}) => Promise.all(crowd.map((ask) => ask(path, headers)));
  serve(STABLE);
  await load(first);
  return {
    ...{ all, load, serve, tasks, visitor },
    versions: async (path?: string, headers = {}) =>
      (await all(path, headers)).map(({ text }) => text),
    replicas: async (path?: string) => (await all(path)).map(({ headers }) => headers["task"]),
  };
}

const canary = (share: number, revision = 2) => ({
  canary: { share, revision, header: { name: "X-Try", value: "yes" } },
});
const distinct = (values: unknown[]) => [...new Set(values.map(String))].sort();

describeWithCaddy("during a canary", () => {
  test("a visitor has one version on all routes and routers, until the next canary", async () => {
    const { load, versions } = await startSite("", canary(30));
    const first = await versions();
    expect(distinct(first)).toEqual(["new", "old"]);
    expect(distinct(await versions("/", { "x-try": "yes" }))).toEqual(["new"]);
    for (const path of ["/", "/api", "/other"]) expect(await versions(path)).toEqual(first);
    await load(canary(30, 4));
    const next = await versions();
    expect(next).not.toEqual(first);
    expect(await versions()).toEqual(next);
  });

  test("a changed share moves visitors in one direction, at their next page", async () => {
    const { load, versions } = await startSite("", canary(30));
    const first = await versions("/", PAGE);
    await load(canary(70));
    expect(await versions("/", SCRIPT)).toEqual(first);
    const raised = await versions("/", PAGE);
    expect(distinct(raised.filter((version, at) => version !== first[at]))).toEqual(["new"]);
    await load(canary(30));
    expect(await versions("/", SCRIPT)).toEqual(raised);
    expect(await versions("/", PAGE)).toEqual(first);
  });

  test.each([
    ["a share of 0", canary(0), "old"],
    ["a share of 100", canary(100), "new"],
    ["its end", {}, "old"],
  ])("%s applies to all at once", async (_, next, version) => {
    const { load, versions } = await startSite("", canary(50));
    await versions();
    await load(next);
    expect(distinct(await versions("/new.js", SCRIPT))).toEqual([version]);
  });

  test.each(["", "skep-canary-web=2.0000.other"])(
    "requests with the cookie %j are shared out",
    async (cookie) => {
      const { versions } = await startSite("", { canary: { share: 25, revision: 2 } });
      const seen = [];
      for (let at = 0; at < 10; at++) seen.push(...(await versions("/", { cookie })));
      // Five standard deviations.
      expect(Math.abs(seen.filter((version) => version === "new").length - 250)).toBeLessThan(69);
    },
  );

  test("a browser without the cookie gets the assets of both versions", async () => {
    const { all, visitor } = await startSite("", canary(50));
    for (const path of ["/old.js", "/new.js"])
      for (const answer of await all(path, SCRIPT))
        expect(answer).toMatchObject({ status: 200, headers: { "set-cookie": ["own=1"] } });
    for (const headers of [SCRIPT, PAGE])
      expect(await visitor()("/no.js", headers)).toMatchObject({
        status: 404,
        headers: { "content-type": "text/html" },
      });
  });

  test("shared caches keep neither a cookie nor a response of the canaries", async () => {
    const { all } = await startSite("", canary(50));
    for (const { headers } of await all())
      expect(headers["cache-control"]).toMatch(/^private, max-age=60/);
    for (const { headers, text } of await all()) {
      expect(headers).toMatchObject({ vary: "Cookie", "set-cookie": ["own=1"] });
      expect(headers["cache-control"]).toMatch(text === "new" ? /^private/ : CACHED);
    }
  });
});

describeWithCaddy("a sticky route", () => {
  test("keeps a visitor with one replica until that goes", async () => {
    const { all, replicas, serve, tasks } = await startSite(",sticky");
    const first = await replicas();
    expect(distinct(first)).toEqual(STABLE);
    serve(ALL);
    await all("/other");
    await all("/drop");
    for (const path of ["/", "/api"]) expect(await replicas(path)).toEqual(first);

    tasks.stop("127.0.0.2");
    const moved = await replicas();
    expect(distinct(moved)).toEqual(ALL.slice(1));
    expect(distinct(first.filter((task, at) => task !== moved[at]))).toEqual(["127.0.0.2"]);
    expect(await replicas()).toEqual(moved);
    serve(CANARIES);
    expect(distinct(await replicas())).toEqual(CANARIES);
  });

  test("does so through a canary and its promotion", async () => {
    const { load, replicas, serve } = await startSite(",sticky", canary(50));
    const first = await replicas();
    expect(distinct(first)).toEqual(ALL);
    expect(await replicas()).toEqual(first);
    serve(ALL);
    await load({});
    expect(await replicas()).toEqual(first);
  });

  test("does so while its port changes", async () => {
    const { load, replicas, serve, tasks } = await startSite(",sticky");
    const first = await replicas();
    const { port } = await startReplicas(["127.0.0.6"], app);
    await load({ formerPorts: [tasks.port] }, port);
    expect(await replicas()).toEqual(first);
    serve(["127.0.0.3", "127.0.0.6"]);
    const moved = await replicas();
    expect(distinct(moved)).toEqual(["127.0.0.3", "127.0.0.6"]);
    expect(await replicas()).toEqual(moved);
  });

  test("hides its cookie from scripts and shared caches", async () => {
    const ask = (await startSite(",sticky")).visitor();
    const { headers } = await ask();
    expect(headers["set-cookie"]?.join()).toMatch(
      /^skep-replica=\w+; Path=\/; HttpOnly(; SameSite=Lax)?,own=1$/,
    );
    expect(headers["cache-control"]).toMatch(/^private/);
    expect((await ask()).headers["cache-control"]).toBe(CACHED);
  });
});
