// The end of a deployment, at which the leader lets the routers try each route.
import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";

import { expect, onTestFinished, test } from "vitest";

import { openProblems } from "../../manager/monitoring/problems/core/read-problems.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import type { RouteProbe } from "../../shared/docker-api/routes.js";
import { runAdvice } from "../setup/advice.js";
import { ReleasedProject, web } from "../setup/released-project.js";
import { routeHistory } from "./route-history.js";

const OK: RouteProbe = { Outcome: "answered", Status: 404 };
const FAILED: RouteProbe = { Outcome: "failed", Problem: "the router answers 502" };
const UNTRIED: RouteProbe = { Outcome: "untried", Problem: "it is away" };
const FAILURE = "http://shop.test does not work on n1: the router answers 502\n";
const WARNING = "WARNING: http://shop.test";
const ROUTE = "x-route: 'shop.test:80,tls=off'";

/** @param probes the answers of the only router, of which the last one repeats */
async function start(probes: RouteProbe[]): Promise<ReleasedProject> {
  let tries = 0;
  const agent = createServer((_, response) =>
    response.end(JSON.stringify(probes[tries++] ?? probes.at(-1))),
  );
  await once(agent.listen(0, "127.0.0.1"), "listening");
  const open = () => Promise.resolve(connect((agent.address() as AddressInfo).port, "127.0.0.1"));
  const shop = await ReleasedProject.start({ tunnels: { open } });
  onTestFinished(async () => {
    agent.close();
    await shop[Symbol.asyncDispose]();
  });
  for (const node of ["manager1", "n2"])
    await shop.output(`node update --availability drain ${node}`);
  shop.swarm.keepRouters();
  return shop;
}

test.each([
  ["answers", [OK], 0, ""],
  ["answers after a while", [FAILED, FAILED, OK], 0, ""],
  ["does not answer", [FAILED], 1, FAILURE],
  ["fails, and then cannot be tried", [FAILED, UNTRIED], 1, FAILURE],
  ["answers 500", [{ ...OK, Status: 500 }], 0, `${WARNING} answers with the status 500\n`],
  [
    "redirects to a 500",
    [{ ...OK, Status: 302, FinalStatus: 500 }],
    0,
    `${WARNING} redirects to a page that answers with the status 500\n`,
  ],
  ["answers 400", [{ ...OK, Status: 400 }], 0, `${WARNING} answers with the status 400: check`],
  ["cannot be tried", [UNTRIED], 0, `${WARNING} was not tried on n1: it is away\n`],
])("with a route that %s", async (_name, probes, status, stderr) => {
  const shop = await start(probes);
  const run = await shop.deploy(web("web", ROUTE));
  expect(run).toMatchObject({ status, stderr: expect.stringContaining(stderr) });
  expect(run.stderr.includes("shop.test ")).toBe(stderr !== "");
  expect(run.stdout.endsWith("myshop_web is routed at http://shop.test\n")).toBe(status === 0);
});

test("the deployment that makes a page disappear warns, and the next one does not", async () => {
  const shop = await start([OK]);
  await shop.deployed(web("answers-200", ROUTE));
  expect((await shop.deployed(web("answers-404", ROUTE))).stderr).toContain(
    `${WARNING} answers with the status 404, and the version before answered 200\n`,
  );
  expect((await shop.deployed(web("answers-404", ROUTE))).stderr).not.toContain("status 404");
});

test("a service that was scaled to zero is not tried", async () => {
  const shop = await start([FAILED]);
  expect(await shop.deploy(web("web", `${ROUTE}, scale: 0`))).toMatchObject({ status: 0 });
});

test.each([400, 500])(
  "a route returns from a running service that answers %i there",
  async (status) => {
    const probes = [OK];
    const shop = await start(probes);
    await shop.deployed(
      `${web("answers-200", ROUTE)}  api: { image: api, x-route: 'api.test:80,tls=off' }`,
    );
    probes[0] = { ...OK, Status: status };
    const history = routeHistory(shop, "shop.test");
    const { stderr } = await shop.deploy(
      `${web("answers-200")}  api: { image: api, ${ROUTE} }`,
      "--rollback=false",
    );
    expect(stderr).toContain(
      `answers ${status} with myshop_api, and it answered 200 with myshop_web`,
    );
    expect(history).toEqual(["web", "api", "web"]);
  },
);

test("a rollback tries the route of an unchanged service that lacks only one of its hosts", async () => {
  const probes = [OK];
  const shop = await start(probes);
  await shop.output("node update --availability active n2");
  const file = (api: string) => `${web("web", `${ROUTE}, scale: 2`)}  api: { image: ${api} }`;
  await shop.deployed(file("api1"));
  await shop.deployed(file("api2"));
  await shop.swarm.report("n2", {}, "disconnected");
  probes[0] = FAILED;
  const { status, stderr } = await shop.swarm.skep("rollback -p myshop");
  expect([status, stderr]).toEqual([1, expect.stringContaining(FAILURE)]);
  expect(stderr).toContain("myshop_web needs host n2");
});

test("a rollback whose route fails for lack of its database's host is a problem until it is repeated", async () => {
  const probes = [OK];
  const shop = await start(probes);
  const { swarm } = shop;
  const on = (host: string) => `deploy: { placement: { constraints: [node.hostname==${host}] } }`;
  const problems = async () => {
    await swarm.clock.advance(5 * MINUTE_MS);
    return openProblems(shop.state, swarm.clock.wallMs()).filter(
      ({ Kind }) => Kind === "release.unfinished",
    );
  };
  await shop.output("node update --availability active n2");
  for (const version of [1, 2])
    await shop.deployed(
      `${web(`web:${version}`, `${ROUTE}, depends_on: [db], ${on("n1")}`)}  db: { image: db, volumes: ["/srv/db:/data"], ${on("n2")} }`,
    );
  probes[0] = FAILED;
  await swarm.report("n2", {}, "down");
  expect((await swarm.skep("rollback -p myshop --timeout 20s 1")).stderr).toContain(FAILURE);
  probes[0] = OK;
  await swarm.report("n2", {}, "ready");

  swarm.keepProblems();
  const [problem] = await problems();
  expect(problem?.Cause).toMatch(/^Release 3 of myshop has not finished, because host n2 /);
  await runAdvice(problem!.Remedy, "rollback", (line) => swarm.skep(line));
  expect(await problems()).toEqual([]);
});
