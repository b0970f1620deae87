// A route that passes from one service to another, in a simulated swarm.
import { afterEach, beforeEach, expect, test } from "vitest";

import { securedRoutes } from "../../manager/features/routes/certificates/core/housekeeping.js";
import { routerService } from "../../manager/features/routes/core/claimed-routes.js";
import { listRecords } from "../../manager/store/records/core/read-records.js";
import { runAdvice } from "../setup/advice.js";
import { ReleasedProject } from "../setup/released-project.js";
import { routeHistory } from "./route-history.js";

let shop: ReleasedProject;

beforeEach(async () => {
  shop = await ReleasedProject.start();
  shop.swarm.keepRouters();
});
afterEach(() => shop[Symbol.asyncDispose]());

const file = (services: object): string => JSON.stringify({ services, volumes: { data: {} } });
const plain = { image: "app" };
const routed = { ...plain, "x-route": "shop.test:80,tls=off" };
const preview = { ...plain, "x-route": "preview.test:80,tls=off" };

async function begin(services: object) {
  await shop.deployed(file(services));
  return routeHistory(shop, "shop.test");
}

test.each([
  ["is renamed", { a: routed }, { b: routed }],
  ["passes it on", { a: routed, b: plain }, { a: plain, b: routed }],
  ["swaps it", { a: routed, b: preview }, { a: preview, b: routed }],
  [
    "swaps it for one with another port",
    { a: routed, b: { ...plain, "x-route": "preview.test:81,tls=off" } },
    { a: preview, b: { ...plain, "x-route": "shop.test:81,tls=off" } },
  ],
  ["gets a proxy", { a: routed }, { a: plain, b: { ...routed, depends_on: ["a"] } }],
  ["needs the next", { a: routed }, { a: { ...plain, depends_on: ["b"] }, b: routed }],
  ["becomes global", { a: routed }, { a: { ...plain, deploy: { mode: "global" } }, b: routed }],
])("a route moves and returns without an outage if its service %s", async (_, before, after) => {
  const history = await begin(before);
  const { status, stderr, stdout } = await shop.deploy(file(after), "--prune", { columns: 200 });
  expect(status, stderr).toBe(0);
  expect(stdout).toContain("move route shop.test from myshop_a to myshop_b, once that is ready");
  expect(stdout).toContain("waiting: 10s for requests under way");
  expect(stderr).not.toContain("interrupted");
  expect((await shop.deployed(file(after), "--prune")).stdout).toContain("nothing has changed");
  await shop.output("rollback -p myshop");
  expect((await shop.deployed(file(before), "--prune")).stdout).toContain("nothing has changed");
  expect(history).toEqual(["a", "b", "a"]);
  expect(listRecords(shop.state, "route-owners")).toEqual([]);
});

test.each([
  ["crashes", { image: "crash" }],
  ["has no node", { deploy: { placement: { constraints: ["node.hostname==none"] } } }],
])("it stays while the new service %s, and moves once that is repaired", async (_, keys) => {
  const history = await begin({ a: routed });
  const { status, stderr } = await shop.deploy(
    file({ b: { ...routed, ...keys } }),
    "--prune --timeout 30s --rollback=false",
  );
  expect(stderr).toContain("The route shop.test stays with myshop_a.");
  expect([status, history]).toEqual([1, ["a"]]);
  await shop.deployed(file({ b: routed }), "--prune");
  expect(history).toEqual(["a", "b"]);
});

test("it never moves to a renamed service that answers 500", async () => {
  const history = await begin({ a: { ...routed, image: "answers-200" } });
  const { stderr } = await shop.deploy(file({ b: { ...routed, image: "answers-500" } }), "--prune");
  expect(stderr).toMatch(/answers 500.*was rolled back to release 1/s);
  expect(history).toEqual(["a"]);
});

test("an older service that fails does not get it, and a rollback ends the move", async () => {
  const history = await begin({ a: plain, b: { ...routed, depends_on: ["a"] } });
  await shop.deploy(file({ a: { ...routed, image: "missing" }, b: plain }), "--rollback=false");
  await shop.output("rollback -p myshop");
  expect(history).toEqual(["b"]);
  expect(listRecords(shop.state, "route-owners")).toEqual([]);
});

test("it stays moved if the former service is rolled back by its own policy", async () => {
  const history = await begin({ a: routed });
  const a = { image: "missing", deploy: { update_config: { failure_action: "rollback" } } };
  expect((await shop.deploy(file({ a, b: routed }), "--rollback=false")).status).toBe(1);
  expect(history).toEqual(["a", "b"]);
});

test("it stays moved if that happens after a deployment with --detach", async () => {
  const history = await begin({ a: routed, b: preview });
  const a = { image: "crash", deploy: { update_config: { failure_action: "rollback" } } };
  await shop.deployed(file({ a, b: routed }), "--detach");
  await shop.swarm.clock.advance(60_000);
  expect((await shop.service("a")).UpdateStatus?.State).toBe("rollback_completed");
  expect(history.at(-1)).toBe("b");
});

const withCanary = { image: "next", deploy: { labels: { "skep.canary": "1" } } };

test("the former service's canaries can be aborted, and it stays moved", async () => {
  const history = await begin({ a: routed });
  await shop.deployed(file({ a: withCanary, b: routed }));
  await shop.output("service abort myshop_a");
  expect(history).toEqual(["a", "b"]);
});

test("a move that has ended between deployments lets no two services have the route", async () => {
  await begin({ a: routed });
  await shop.deploy(file({ b: { ...routed, image: "crash" } }), "--prune --rollback=false");
  await shop.output("service rm myshop_b");
  expect((await shop.deploy(file({ a: routed, b: routed }))).stderr).toContain("already in use");
});

test("the certificate that is kept is that of the service with the requests", async () => {
  await shop.deployed(file({ a: { ...plain, "x-route": "shop.test:80,tls=acme" } }), "--detach");
  await shop.deploy(
    file({ b: { image: "crash", "x-route": "shop.test:80" } }),
    "--prune --rollback=false",
  );
  expect(shop.state.serviceByName("myshop_b")).toBeDefined();
  expect(securedRoutes(shop.state).get("shop.test")?.tls.kind).toBe("acme");
});

test("it waits for the promotion of the new service's canaries", async () => {
  const history = await begin({ a: routed, b: plain });
  const b = { ...routed, ...withCanary };
  expect((await shop.deploy(file({ a: plain, b }))).stderr).toContain("service promote myshop_b");
  expect(history).toEqual(["a"]);
  await shop.output("service promote myshop_b");
  await shop.deployed(file({ a: plain, b }));
  expect(history).toEqual(["a", "b"]);
});

test.each([
  [{ volumes: ["data:/data"] }, "", "takes over myshop_data"],
  [{ ports: ["8080:80"] }, "", "port '8080'"],
  [{}, "--detach", "--detach"],
])("with %j %s, the plan names an interruption, and the routers stay", async (keys, flag, why) => {
  const history = await begin({ a: { ...routed, ...keys } });
  const { id } = routerService(shop.state)!;
  const { stderr } = await shop.deployed(file({ b: { ...routed, ...keys } }), `--prune ${flag}`);
  await shop.swarm.clock.advance(10_000);
  expect(stderr).toMatch(new RegExp(`shop.test will be interrupted: .*${why}`));
  expect(history).toEqual(["a", "outage", "b"]);
  const back = await shop.swarm.skep("rollback -p myshop");
  expect([back.status, back.stderr.includes("will be interrupted")]).toEqual([0, flag === ""]);
  expect(routerService(shop.state)?.id).toBe(id);
});

test.each([
  [{ b: routed }, "add --prune"],
  [{ a: routed, b: routed }, "already in use by service myshop_a"],
  [{ a: plain, b: routed, c: routed }, "already in use by service myshop_b"],
])("%j is refused", async (services, message) => {
  await begin({ a: routed });
  expect((await shop.deploy(file(services))).stderr).toContain(message);
  expect(shop.state.serviceByName("myshop_b")).toBeUndefined();
});

test("a service outside the stack cannot join an unfinished move", async () => {
  await begin({ a: routed });
  await shop.deploy(file({ b: { ...routed, image: "crash" } }), "--prune");
  const line = `service create -d --no-resolve-image --route ${routed["x-route"]} app`;
  expect((await shop.swarm.skep(line)).stderr).toContain("already in use");
});

test("it moves to a service with canaries after the advised promotion", async () => {
  const deploy = { replicas: 2, update_config: { canary: 1 } };
  const history = await begin({ a: routed, b: { ...plain, deploy } });
  const next = file({ a: plain, b: { ...routed, image: "app:2", deploy } });
  const { stderr } = await shop.deploy(next);
  await runAdvice(stderr, "service promote", (line) => shop.swarm.skep(line));
  await shop.deployed(next);
  expect(history).toEqual(["a", "b"]);
});
