// The image of the routers across an upgrade of Skep, with the real API and leader.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { routerKeeper } from "../../manager/features/routes/router-keeper.js";
import { planRouter } from "../../manager/features/routes/router-service.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import type { ServiceId } from "../../shared/model/ids.js";
import { DEFAULT_ROUTER_IMAGE, ROUTER_SERVICE } from "../../shared/model/router.js";
import { seededRandom } from "../../shared/ports/random.js";
import { runAdvice } from "../setup/advice.js";
import { testLogger } from "../setup/bug-watch.js";
import { SimulatedSwarm } from "../setup/simulated-swarm.js";
import { ADD_OLD_MANAGER } from "../store/old-manager.js";

/** The default of releases 0.3.0 and 0.4.0. */
const FORMER = "caddy:2.11.2-alpine";
const CVE = "CVE-2026-32283";
const ADD_ROUTE = "service create -d --no-resolve-image --name web --route shop.test:80 web";
const SETTLE_MS = 30_000;

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
});
afterEach(() => swarm[Symbol.asyncDispose]());

/** @returns the standard error of a command that must succeed */
async function skep(line: string): Promise<string> {
  const { status, stderr } = await swarm.skep(line);
  expect(status, `${line}: ${stderr}`).toBe(0);
  await swarm.clock.advance(SETTLE_MS);
  return stderr;
}

/** Checks the routers' tasks, and what `router inspect` says of them. */
async function expectImage(image: string): Promise<void> {
  const tasks = await swarm.tasks(ROUTER_SERVICE);
  expect(tasks.map(({ Spec }) => Spec.ContainerSpec?.Image)).toEqual([image, image, image]);
  expect(JSON.parse((await swarm.skep("router inspect")).stdout)).toMatchObject({ image });
}

/** Stores what a leader of an earlier release stores: the router with its default, and no setting. */
async function leadAsEarlierRelease(): Promise<void> {
  await swarm.api.store.update((tx) => {
    const { spec } = tx.view.cluster()!;
    const Labels = { "skep.router.image": FORMER };
    tx.apply({ kind: "update-cluster", spec: { ...spec, Labels }, hasRouted: true });
    tx.apply(planRouter(tx.view, "router" as ServiceId, tx.atMs)!);
    tx.apply({ kind: "update-cluster", spec });
  });
  await swarm.clock.advance(SETTLE_MS);
}

async function recreateRouter(): Promise<void> {
  await skep("service rm web");
  expect(swarm.api.store.committed.serviceByName(ROUTER_SERVICE)).toBeUndefined();
  await skep(ADD_ROUTE);
}

describe("a cluster without routes so far", () => {
  test("gets a Caddy with the fix, also when its router is created again", async () => {
    swarm.keepRouters();
    await skep(ADD_ROUTE);
    await expectImage("caddy:2.11.4-alpine");
    await recreateRouter();
    await expectImage(DEFAULT_ROUTER_IMAGE);
    expect(await skep("route ls")).not.toContain(CVE);
  });

  test("warns of a canaries' header that this Caddy drops", async () => {
    const canary = (header: string) =>
      skep(`service update -d --canary 1 --canary-header ${header} web`);
    await skep(ADD_ROUTE);
    expect(await canary("X_Try=yes")).toContain(
      "web: the header X_Try does not reach the canaries",
    );
    expect(await canary("X-Try=a_b")).toBe("");
    await skep(`router update --image ${FORMER}`);
    expect(await canary("X_Try=yes")).toBe("");
  });

  test("gets it after a start with an image of its own", async () => {
    swarm.keepRouters();
    await skep("router update --image own");
    await skep(ADD_ROUTE);
    await skep("router update --image=");
    await expectImage(DEFAULT_ROUTER_IMAGE);
  });
});

describe("a cluster that has routed with an earlier release", () => {
  beforeEach(async () => {
    await skep(ADD_ROUTE);
    await leadAsEarlierRelease();
    swarm.keepRouters();
    await swarm.clock.advance(SETTLE_MS);
  });

  test("keeps its Caddy through other settings, a failed update and a new router", async () => {
    await expectImage(FORMER);
    await skep("router update --constraint-add node.labels.edge!=no");
    await expectImage(FORMER);
    expect(await swarm.skep("router update --image missing")).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(`The routers return to the image ${FORMER}.`),
    });
    await swarm.clock.advance(SETTLE_MS);
    await expectImage(FORMER);
    await recreateRouter();
    await expectImage(FORMER);
  });

  test("returns to its Caddy without a client, and not to an image that was still on trial", async () => {
    await swarm.skep("router update --detach --image own");
    await skep("router update --detach --image missing");
    await expectImage(FORMER);
  });

  test("returns to its Caddy under a leader that has not seen the update begin", async () => {
    await swarm.skep("router update --detach --image crash");
    expect((await swarm.skep("operation ls")).stdout).toContain("running");
    swarm.keepRouters();
    await swarm.clock.advance(SETTLE_MS);
    await expectImage(FORMER);
  });

  test("returns to its Caddy when the update is cancelled", async () => {
    await swarm.skep("router update --detach --image own");
    await swarm.clock.advance(1_000);
    await skep(`operation cancel ${ROUTER_SERVICE}`);
    await expectImage(FORMER);
  });

  test("gets the command for the way back while a manager is too old for operations", async () => {
    await swarm.api.store.update((tx) => tx.apply(ADD_OLD_MANAGER));
    const { status, stderr } = await swarm.skep("router update --image missing");
    expect(status).toBe(1);
    expect(stderr).toContain(`To return to the former image: skep router update --image ${FORMER}`);
  });

  test("keeps its Caddy if the update to the new one is undone before it completes", async () => {
    await swarm.skep(`router update --detach --image ${DEFAULT_ROUTER_IMAGE}`);
    await swarm.clock.advance(1_000);
    await skep("router update --image=");
    await expectImage(FORMER);
  });

  test("warns until the command in the warning has updated the routers", async () => {
    const commands = [
      "info",
      "route ls",
      "router ls",
      "router inspect",
      "router update --access-log on",
      "swarm upgrade",
      "service update web",
    ];
    for (const line of commands)
      expect(await skep(line), line).toMatch(/^WARNING: .*CVE-2026-32283.* underscore /m);

    const run = await runAdvice(await skep("route ls"), "router", (line) => swarm.skep(line));
    expect(run.stderr).toBe("");
    await expectImage(DEFAULT_ROUTER_IMAGE);
    for (const line of commands) expect(await skep(line), line).not.toContain(CVE);
  });

  test("warns once in a deployment", async () => {
    const service = (name: string): string => `${name}: { image: web, x-route: ${name}.test:80 }`;
    const { stderr } = await swarm.deploy(`services: { ${service("a")}, ${service("b")} }`);
    expect(stderr.split(CVE)).toHaveLength(2);
  });

  test("follows the releases of Skep again once it has run the new Caddy", async () => {
    await skep(`router update --image ${DEFAULT_ROUTER_IMAGE}`);
    await skep("router update --image=");
    await recreateRouter();
    await expectImage(DEFAULT_ROUTER_IMAGE);
  });

  test.each(["own", FORMER])("is left alone with the chosen image %s", async (image) => {
    expect(await skep(`router update --image ${image}`)).toBe("");
    await expectImage(image);
  });
});

test("a cluster keeps its former Caddy although it had no route during the upgrade", async () => {
  await swarm.api.store.update((tx) => tx.apply({ kind: "update-cluster", hasRouted: true }));
  swarm.keepRouters();
  expect(await skep("route ls")).toBe("");
  await skep(ADD_ROUTE);
  await expectImage(FORMER);
  expect(await skep("route ls")).toContain(CVE);
});

test("routers that a leader of an earlier release has returned to its Caddy stay there", async () => {
  await skep(ADD_ROUTE);
  const term = new AbortController();
  const options = { store: swarm.api.store, clock: swarm.clock, logger: testLogger };
  const keeper = routerKeeper({ ...options, random: seededRandom("former term") });
  const keeping = runLoops([keeper], options, term.signal);
  await swarm.clock.advance(SETTLE_MS);
  await expectImage(DEFAULT_ROUTER_IMAGE);
  term.abort();
  await keeping;
  await leadAsEarlierRelease();
  swarm.keepRouters();
  await recreateRouter();
  await expectImage(FORMER);
});
