// No rollback returns a service to volumes that lack later writes, unless the user allows it.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { HOUR_MS, MINUTE_MS } from "../../shared/core/time.js";
import { runAdvice } from "../../test/setup/advice.js";
import { ReleasedProject } from "../../test/setup/released-project.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

function service(name: string, mounts: string, keys = "image: db"): string {
  return `${name}: { volumes: [${mounts}], ${keys} }`;
}

function file(...services: string[]): string {
  const share = "{ driver_opts: { type: nfs, o: addr=192.0.2.1, device: ':/db' } }";
  const perSlot = (name: string): string => `{ name: '${name}-{{.Task.Slot}}' }`;
  return `services: { ${[...services, "web: { image: web }"].join(", ")} }
volumes: { old: {}, new: {}, more: {}, share: ${share}, a: ${perSlot("a")}, b: ${perSlot("b")} }`;
}

const OLD = service("db", "old:/data");
const NEW = service("db", "new:/data");
const DISPOSABLE = 'image: db, deploy: { labels: { skep.volumes.stay: "false" } }';

/** Each release runs for a minute, whether it works or not. */
async function deployAll(...releases: readonly (readonly string[])[]): Promise<void> {
  for (const services of releases) {
    await shop.deployed(file(...services), "--prune --detach");
    await shop.swarm.clock.advance(MINUTE_MS);
  }
}

async function sources(): Promise<unknown> {
  const { Mounts = [] } = (await shop.service("db")).Spec.TaskTemplate?.ContainerSpec ?? {};
  return Mounts.map(({ Source }) => Source).join();
}

test("a rollback past a move changes nothing, and names the volumes, the time and both ways on", async () => {
  await deployAll([OLD]);
  await shop.swarm.clock.advance(HOUR_MS);
  await deployAll([NEW]);
  const { changeCount } = shop.swarm.api;
  const refused = await shop.swarm.skep("rollback -p myshop 1");
  expect(refused).toMatchObject({ status: 1, stdout: "" });
  expect(refused.stderr.replace(/:\d\d\.\d+Z/, "")).toMatchInlineSnapshot(`
    "Error response from daemon: stack myshop has moved its data since release 1, so the rollback has changed nothing:
      myshop_db would return to myshop_old, which lacks what was written to myshop_new since 2026-01-01T01:01
    To keep the present data, deploy the earlier code with the present volumes, or choose a later release.
    To return to the earlier data, repeat the rollback with --allow-outdated-volumes. No volume is removed.
    "
  `);
  expect(await shop.swarm.skep("rollback -p myshop --plan 1")).toMatchObject(refused);
  expect(shop.swarm.api.changeCount).toBe(changeCount);

  const allowed = await shop.swarm.skep("rollback -p myshop 1 --allow-outdated-volumes");
  expect(allowed).toMatchObject({ status: 0 });
  expect(allowed.stderr).toContain("WARNING: myshop_db would return to myshop_old, which lacks");
  expect(await sources()).toBe("myshop_old");

  await shop.swarm.clock.advance(MINUTE_MS);
  expect((await shop.swarm.skep("rollback -p myshop 2")).stderr).toContain(
    "return to myshop_new, which lacks what was written to myshop_old",
  );
});

test("a client that asks for no plan is refused too", async () => {
  await deployAll([OLD], [NEW]);
  const path = "/skep/v1/stacks/myshop/deployments/mine/begin";
  const { text } = await shop.swarm.api.post(path, { Rollback: { To: 1 } });
  expect(text).toContain("has moved its data since release 1");
});

describe("a rollback to the first release", () => {
  const crashing = (mounts: string): string => service("db", mounts, "image: crash");
  const scaled = (mounts: string, replicas: number): string =>
    service("db", mounts, `image: db, deploy: { replicas: ${replicas} }`);
  const MOVED_IN = service("postgres", "new:/data");

  test.each<[change: string, releases: string[][], outdated: string, successor: string]>([
    ["another service took over", [[OLD], [MOVED_IN]], "myshop_old", "myshop_new"],
    [
      "the former one has no replicas",
      [[OLD], [scaled("old:/data", 0), MOVED_IN]],
      "myshop_old",
      "myshop_new",
    ],
    ["the path changed too", [[OLD], [service("db", "new:/18")]], "myshop_old", "myshop_new"],
    [
      "another service keeps the old volume",
      [[OLD], [NEW, service("copy", "old:/old")]],
      "myshop_old",
      "myshop_new",
    ],
    [
      "the old volume stays at another path",
      [[OLD], [service("db", "old:/old, new:/data")]],
      "myshop_old",
      "myshop_new",
    ],
    [
      "a new volume covers a part of the old one",
      [[OLD], [service("db", "old:/data, new:/data/tables")]],
      "myshop_old",
      "myshop_new",
    ],
    [
      "a second volume became the first",
      [[service("db", "old:/data, new:/next")], [NEW]],
      "myshop_old",
      "myshop_new",
    ],
    [
      "each replica moved",
      [[scaled("a:/data", 2)], [scaled("b:/data", 2)]],
      "a-{{.Task.Slot}}",
      "b-{{.Task.Slot}}",
    ],
    ["it moved to a share", [[OLD], [service("db", "share:/data")]], "myshop_old", "myshop_share"],
    [
      "it left a directory of the host",
      [[service("db", "/srv/db:/data")], [NEW]],
      "/srv/db",
      "myshop_new",
    ],
    [
      "the tasks that served are forgotten",
      [[OLD], [NEW], [crashing("new:/data")]],
      "myshop_old",
      "myshop_new",
    ],
    [
      "the service that took over is gone",
      [[OLD], [MOVED_IN], [crashing("more:/data")]],
      "myshop_old",
      "myshop_new",
    ],
  ])("is refused if %s", async (_change, releases, outdated, successor) => {
    await deployAll(...releases);
    const { status, stderr } = await shop.swarm.skep("rollback -p myshop 1");
    expect(stderr).toContain(
      `myshop_db would return to ${outdated}, which lacks what was written to ${successor} since`,
    );
    expect(status).toBe(1);
  });

  const UPLOADS = service("uploads", "more:/files");
  const COPYING = service("copy", "new:/to", 'image: db, restart: "no"');

  test.each<[change: string, releases: string[][]]>([
    ["volumes were added", [[OLD], [service("db", "old:/data, new:/logs"), UPLOADS]]],
    ["only the path changed", [[OLD], [service("db", "old:/18")]]],
    ["the task that should copy the data crashes", [[OLD], [crashing("old:/old, new:/data")]]],
    ["a volume was dropped", [[service("db", "old:/data, new:/logs")], [OLD]]],
    [
      "its volumes are disposable",
      [[service("db", "old:/data", DISPOSABLE)], [service("db", "new:/data", DISPOSABLE)]],
    ],
    ["only a cache has run since", [[OLD], [service("cache", "new:/data", DISPOSABLE)]]],
    ["the service was pruned", [[OLD, UPLOADS], [UPLOADS]]],
    [
      "it was pruned with a volume that was added",
      [[OLD], [service("db", "old:/data, new:/logs")], []],
    ],
    ["it was renamed, beside a new volume", [[OLD], [service("postgres", "old:/data"), UPLOADS]]],
    ["the new volume's image is missing", [[OLD], [service("db", "new:/data", "image: missing")]]],
    ["its tasks crash at once", [[OLD], [crashing("new:/data")]]],
    ["only a migration has written to it", [[OLD], [crashing("new:/data"), COPYING]]],
    [
      "the volumes are read-only",
      [[service("db", "old:/data:ro")], [service("db", "new:/data:ro")]],
    ],
    ["the service has returned since", [[OLD], [NEW], [OLD], [crashing("new:/data")]]],
  ])("is made if %s", async (_change, releases) => {
    await deployAll(...releases);
    await shop.output("rollback -p myshop 1");
    expect(await sources()).toContain("myshop_old");
  });

  test("is made if a service was only scaled to 0 by hand", async () => {
    await deployAll([OLD]);
    await shop.output("service scale myshop_db=0");
    await deployAll([OLD, UPLOADS]);
    await shop.output("rollback -p myshop 1");
  });
});

describe("a deployment that fails", () => {
  const BROKEN = "worker: { image: crash, depends_on: [db] }";

  test.each(["", "--rollback"])("after a move advises the override: %j", async (flags) => {
    await shop.deployed(file(OLD));
    const { status, stderr } = await shop.deploy(file(NEW, BROKEN), flags);
    expect(stderr).toMatch(/Nothing was undone.*\n {2}myshop_db would return to myshop_old/);
    expect([status, await sources()]).toEqual([1, "myshop_new"]);
    await runAdvice(stderr, "rollback", (line) => shop.swarm.skep(line));
    expect(await sources()).toBe("myshop_old");
  });

  test("before the new volume has served is rolled back", async () => {
    await shop.deployed(file(OLD));
    const { stderr } = await shop.deploy(
      file(service("db", "new:/data", "image: crash")),
      "--rollback",
    );
    expect(stderr).toContain("was rolled back to release 1");
    expect(await sources()).toBe("myshop_old");
  });
});

describe("a service", () => {
  test.each(["rollback", "rollback --to 1", "update --rollback"])(
    "is not returned by `service %s`, but by the advised command",
    async (command) => {
      await deployAll([OLD], [NEW]);
      const { status, stderr } = await shop.swarm.skep(`service ${command} myshop_db`);
      expect(stderr).toContain("myshop_db would return to myshop_old");
      expect([status, await sources()]).toEqual([1, "myshop_new"]);
      await runAdvice(stderr, "service rollback", (line) => shop.swarm.skep(line));
      expect(await sources()).toBe("myshop_old");
    },
  );

  test("has the refusal in the plan that the dashboard asks for", async () => {
    await deployAll([OLD], [NEW]);
    const { ID, Version } = await shop.service("db");
    const path = `/skep/v1/services/${ID}/rollback/plan?to=1&version=${Version.Index}`;
    expect((await shop.swarm.api.post(path, {})).text).toContain("would return to myshop_old");
  });

  test.each([
    [1_000, "rollback_completed", "myshop_old"],
    [30_000, "paused", "myshop_new"],
  ])("whose update fails after %i ms ends as %s", async (servedMs, state, source) => {
    const keys = "image: db, deploy: { update_config: { monitor: 1m, failure_action: rollback } }";
    await deployAll([service("db", "old:/data", keys)]);
    await shop.deployed(file(service("db", "new:/data", keys)), "--detach");
    await shop.swarm.clock.advance(servedMs);
    const { id } = shop.state.serviceByName("myshop_db")!;
    const task = shop.state.tasksOfService(id).find(({ status }) => status.state === "running")!;
    await shop.swarm.hosts.end(task.id, 1);
    await shop.swarm.clock.advance(MINUTE_MS);
    expect([(await shop.service("db")).UpdateStatus?.State, await sources()]).toEqual([
      state,
      source,
    ]);
  });

  test("whose canaries have another directory can drop them", async () => {
    const keys = "image: db, deploy: { update_config: { x-canary: 1 } }";
    await deployAll(
      [service("db", "/srv/old:/data", keys)],
      [service("db", "/srv/new:/data", keys)],
    );
    expect(shop.state.serviceByName("myshop_db")?.update?.canaryFrom).toBe(2);
    await shop.output("service rollback myshop_db");
  });
});
