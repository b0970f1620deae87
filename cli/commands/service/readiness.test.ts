// Readiness from the flags and Compose files to what commands report, in a simulated swarm.
import { afterEach, beforeEach, expect, test } from "vitest";

import type { TaskId } from "../../../shared/model/ids.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const CREATE = "service create --detach --no-resolve-image --name web";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
});
afterEach(() => swarm[Symbol.asyncDispose]());

async function labelsOf(name: string) {
  return (await swarm.service(name)).Spec.TaskTemplate?.ContainerSpec?.Labels;
}

test("flags and x-ready set the labels of the container", async () => {
  await swarm.skep(`${CREATE} --ready-cmd check --ready-port 80 v1`);
  await swarm.skep("service update --detach --ready-cmd= --ready-path /up web");
  expect(await labelsOf("web")).toEqual({ "skep.ready.path": "/up", "skep.ready.port": "80" });
  await swarm.deploy("services: { db: { image: v1, x-ready: { cmd: [check, 1], retries: 2 } } }");
  expect(await labelsOf("shop_db")).toMatchObject({
    "skep.ready.cmd": '["check","1"]',
    "skep.ready.retries": "2",
  });
});

test("settings without their effect are refused, or get a warning", async () => {
  await swarm.report("n1", { Release: { Version: "0.3.0", StateFormat: 8 } });
  for (const [flags, text] of [
    ["--ready-path http://other.test/", "without a host"],
    ["--container-label skep.ready.port=other.test:80", "must be a port"],
    ["--ready-path /up", "it has no route"],
    ["--ready-path /up --route a.test:80 --route b.test:81", "its routes have several"],
    ["--name a --ready-interval 1s", "ignored without a command"],
    ["--name b --ready-port 80 --mode replicated-job", "of a job is ignored"],
    ["--name c --ready-port 80", "not checked on n1"],
  ] as const)
    expect((await swarm.skep(`${CREATE} ${flags} v1`)).stderr).toContain(text);
});

test("a deployment fails with the cause, and what depends on the service is not deployed", async () => {
  const web = "{ image: localhost, x-route: shop.test:80, x-ready: { port: 80, deadline: 3s } }";
  const next = "{ image: v1, depends_on: { web: { condition: service_healthy } } }";
  const { status, stderr, stdout } = await swarm.deploy(
    `services: { web: ${web}, next: ${next} }`,
    "--detach=false",
  );
  const cause = "not ready after 3s: it listens on 127.0.0.1:80 only";
  expect(status).not.toBe(0);
  expect(stderr).toContain(cause);
  expect(stdout + stderr).toContain("not deployed, because it needs web");
  for (const line of ["service ps shop_web", "service explain shop_web", "route ls"])
    expect((await swarm.skep(line)).stdout).toContain(cause);
});

test("a new task that exits with 0 before it is ready leaves the old one running", async () => {
  await swarm.skep(`${CREATE} --ready-port 80 --update-order start-first v1`);
  await swarm.clock.advance(1_000);
  const [old] = await swarm.tasks("web");
  await swarm.skep("service update --detach --no-resolve-image --image sick web");
  await swarm.clock.advance(1_000);
  const next = (await swarm.tasks("web")).find(({ ID }) => ID !== old!.ID);
  await swarm.hosts.end(next!.ID as TaskId, 0);
  await swarm.clock.advance(10_000);
  expect((await swarm.service("web")).UpdateStatus?.State).toBe("paused");
  expect(await swarm.tasks("web")).toContainEqual(old);
});

test("an update to a version that answers 500 fails with the cause, unless it is not compared", async () => {
  await swarm.skep(`${CREATE} --route shop.test:80 --ready-deadline 3s answers-200`);
  await swarm.clock.advance(1_000);
  const update = "service update --quiet --no-resolve-image --image answers-500";
  const { status, stderr } = await swarm.skep(`${update} web`);
  expect(status).toBe(1);
  expect(stderr).toContain(
    "GET https://shop.test/ answers 500, and the version before answered 200",
  );
  expect(await swarm.skep(`${update} --ready-compare off web`)).toMatchObject({ status: 0 });
});
