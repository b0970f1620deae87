// What `skep deploy` undoes by default, and what it leaves.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { NotificationLog } from "../../manager/features/notifications/notification-log.js";
import { runningWatch } from "../../manager/leader/operations/core/read-watches.js";
import { releasesOf } from "../../manager/store/records/core/read-releases.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { ReleasedProject, web } from "../setup/released-project.js";

let shop: ReleasedProject;

beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const imagesOf = (...names: string[]) =>
  Promise.all(
    names.map(async (name) => (await shop.service(name)).Spec.TaskTemplate?.ContainerSpec?.Image),
  );

test("a failed release is undone, its cause is kept, and `|| skep rollback` goes no further", async () => {
  for (const tag of [1, 2]) await shop.deployed(web(`web:${tag}`));
  const { status, stderr } = await shop.deploy(web("crash"));
  expect([status, stderr]).toEqual([1, expect.stringMatching(/was rolled back to release 2.\n/)]);
  expect(await shop.output("rollback -p myshop")).toContain("Release 3 has already been undone");
  expect(await shop.image()).toBe("web:2");
  expect((await shop.history()).slice(2)).toEqual([
    "3 failed web",
    "4 succeeded automatic rollback to 2",
  ]);
  expect(await shop.output("history -p myshop 3")).toMatch(/web.1 failed on \w+: exit code 1/);
});

test.each([
  ["deploy: { update_config: { failure_action: pause } }", "", "crash:latest"],
  ["", "--rollback=false", "crash:latest"],
  ["deploy: { update_config: { failure_action: pause } }", "--rollback", "web:1"],
])(
  "with the keys '%s' and the flags '%s', the service ends with %s",
  async (keys, flags, image) => {
    await shop.deployed(web("web:1"));
    await shop.deploy(web("crash", keys), flags);
    expect(await shop.image()).toBe(image);
  },
);

test.each([
  ["crash", /^web: service update paused: myshop_web.1 failed on \w+: exit code 1\n/, "exit"],
  ["missing", /^web: service update paused: \w+ cannot create its container/, "No such image"],
])("the failure of the image %s is printed once", async (image, line, cause) => {
  await shop.deployed(web("web:1"));
  const { stderr, stdout } = await shop.deploy(web(image));
  expect(stderr).toMatch(line);
  expect((stdout + stderr).split(cause)).toHaveLength(2);
});

describe("a full disk", () => {
  const NO_SPACE = "starting container failed: write hostconfig.json: no space left on device";

  /** @returns the ids of the tasks that have failed so far */
  function failStarts(times: number, error: string, state: "failed" | "rejected"): string[] {
    const failed: string[] = [];
    shop.swarm.api.store.watch(({ events }) => {
      for (const event of events) {
        if (event.type !== "task" || event.after?.status.state !== "running") continue;
        const { id, revision, serviceId } = event.after;
        const { Image } = shop.state.revision(serviceId, revision)?.template.ContainerSpec ?? {};
        if (failed.length >= times || !Image?.startsWith("web:2")) continue;
        failed.push(id);
        void shop.swarm.hosts.end(id, 128, { error, state });
      }
    });
    return failed;
  }

  test.each([
    [NO_SPACE, "failed", 0, "web:2"],
    [NO_SPACE, "rejected", 0, "web:2"],
    ["No such image: web:2 (write layer.tar: no space left on device)", "rejected", 1, "web:1"],
  ] as const)(
    "after one start with '%s' (%s), the deployment exits with %i",
    async (error, state, code, image) => {
      await shop.deployed(web("web:1"));
      const failed = failStarts(1, error, state);
      const { status, stderr } = await shop.deploy(web("web:2"), "--watch");
      expect([failed.length, status], stderr).toEqual([1, code]);
      expect(await shop.image()).toBe(image);
    },
  );

  test.each(["stop-first", "start-first"])(
    "that lasts fails a %s deployment without an undo, and is named",
    async (order) => {
      const keys = `deploy: { update_config: { order: ${order} } }`;
      await shop.deployed(web("web:1", keys));
      failStarts(Infinity, NO_SPACE, "failed");
      const { status, stderr } = await shop.deploy(web("web:2", keys), "--timeout 1m");
      expect(stderr).toMatch(/Nothing was undone, because the disk of host \w+ is too full/);
      expect([status, await shop.image()]).toEqual([1, "web:2"]);
      shop.swarm.keepProblems();
      await shop.swarm.clock.advance(MINUTE_MS);
      expect((await shop.swarm.skep("status")).stdout).toMatch(
        /Release 2 of myshop has not finished[^]*Once the disk has room, repeat/,
      );
    },
  );
});

test("the notification of an undo names the service whose update has failed", async () => {
  const { api, clock } = shop.swarm;
  const notifications: unknown[] = [];
  new NotificationLog(api.events, api.store, clock).onAdded = (added) =>
    void notifications.push(added);
  await shop.deployed(web("web:1"));
  await shop.deploy(web("crash"));
  expect(notifications).toMatchObject([
    {
      event: "deployment.failed",
      name: "myshop_web",
      message: expect.stringContaining("returns to release 1"),
    },
  ]);
});

test("a good release that fails in an outage of its database is not blamed, and can be deployed again", async () => {
  const { hosts } = shop.swarm;
  const file = (tag: number): string =>
    web(`answers-200:${tag}`, "x-route: 'shop.test:80,tls=off'");
  shop.swarm.keepRouters();
  await shop.deployed(file(1));
  hosts.probes.statusOf = () => 500;
  const { status, stderr } = await shop.deploy(file(2));
  expect([status, stderr]).toEqual([1, expect.stringContaining("answers 500")]);
  expect(stderr).toMatch(/If the cause was outside the release.* deploy the same files again/);
  hosts.probes.statusOf = () => undefined;
  await shop.deployed(file(2));
  expect(await shop.image()).toBe("answers-200:2");
});

test("`stack deploy` undoes nothing", async () => {
  await shop.swarm.deploy(web("web:1"));
  expect((await shop.swarm.deploy(web("crash"))).stderr).toContain("To undo it, run");
});

test("a release stays if only a service fails that it has not changed", async () => {
  const file = (
    tag: number,
  ): string => `${web(`web:${tag}`, "deploy: { placement: { constraints: [node.hostname==n1] } }")}
  db: { image: db, deploy: { placement: { constraints: [node.hostname==n2] } } }`;
  await shop.deployed(file(1));
  await shop.swarm.report("n2", {}, "down");
  const { status, stderr } = await shop.deploy(file(2), "--timeout 20s");
  expect(stderr).toContain("Nothing was undone, because the deployment has not changed");
  expect([status, await shop.image()]).toEqual([1, "web:2"]);
});

test("a release stays if the routers have no node", async () => {
  shop.swarm.keepRouters();
  const route = "x-route: 'shop.test:80,tls=off'";
  await shop.deployed(web("web:1", route));
  await shop.output("router update -d --constraint-add node.hostname==n2");
  await shop.swarm.report("n2", {}, "down");
  expect((await shop.deploy(web("web:2", route))).stderr).toContain("has not changed the routers");
  expect(await shop.image()).toBe("web:2");
});

describe("after a release is live", () => {
  beforeEach(async () => {
    await shop.deployed(web("web:1"));
  });

  test("a worker that keeps crashing undoes it within a minute", async () => {
    await shop.deployed(web("crash-later"));
    await shop.swarm.clock.advance(55_000);
    expect((await shop.history()).slice(1)).toEqual([
      "2 failed web",
      "3 succeeded automatic rollback to 1",
    ]);
    expect(await shop.output("history -p myshop 2")).toContain("exit code 1");
  });

  test.each([
    ["crash-later", "", 1, "Release 2 of myshop has failed, and was rolled back to release 1."],
    ["crash-later", "--rollback=false", 1, "To undo it, run: skep rollback -p myshop 1"],
    ["web:2", "", 0, ""],
  ])("--watch waits for the verdict on %s %s", async (image, flags, status, stderr) => {
    const run = await shop.deploy(web(image, "x-watch: 1m"), `--watch ${flags}`);
    expect(run).toMatchObject({ status, stderr: expect.stringContaining(stderr) });
    expect(runningWatch(shop.state, "myshop")).toBeUndefined();
  });

  test("a repeated pipeline gets the verdict too", async () => {
    await shop.deployed(web("crash-later"));
    const { stderr } = await shop.deploy(web("crash-later"), "--watch");
    expect(stderr).toContain("Release 2 of myshop has failed, and was rolled back to release 1.");
  });
});

describe("a site with a volume, whose only task stops first,", () => {
  const file = (image: string, others = "", keys = ""): string =>
    `${web(image, `x-route: 'shop.test:80,tls=off', volumes: [data:/data], ${keys}`)}${others}volumes: { data: {} }`;
  const slow = (keys = ""): string =>
    `  slow: { image: warms-up-40s, healthcheck: { test: [CMD, ok], interval: 1s, start_period: 1m }, ${keys} }\n`;

  /** The time from the start of the failing deployment until its undo begins. */
  async function secondsUntilUndo(compose: string): Promise<number> {
    shop.swarm.keepRouters();
    await shop.deployed(file("answers-200"));
    const { stdout } = await shop.deploy(compose);
    expect(stdout).toContain("A version that fails stays down until it is rolled back");
    const [failed, undo] = releasesOf(shop.state, "myshop").slice(1);
    expect(undo?.UndoOf).toBe(2);
    return (Date.parse(undo!.StartedAt) - Date.parse(failed!.StartedAt)) / 1_000;
  }

  test.each([
    ["it may be upgrading its own data", file("answers-500"), 30, 40],
    ["it has a deadline", file("answers-500", "", "x-ready: { deadline: 40s }"), 40, 50],
    ["another service is starting", file("answers-500", slow()), 30, 40],
    [
      "a database may be upgrading its data",
      file("answers-500", slow("volumes: [/srv/db:/db]")),
      40,
      55,
    ],
  ])("answers 500, and is undone in time if %s", async (_, compose, fromS, toS) => {
    const seconds = await secondsUntilUndo(compose);
    expect(seconds).toBeGreaterThanOrEqual(fromS);
    expect(seconds).toBeLessThan(toS);
  });
});

describe("a service with a volume", () => {
  const file = (db: string, image: string, name = "db"): string =>
    `${web(image)}  ${name}: { image: "${db}", volumes: [data:/data] }\nvolumes: { data: {} }`;
  beforeEach(async () => {
    await shop.deployed(file("db:1", "web:1"));
  });

  test("stays if its new image has become ready, also after `|| skep rollback`", async () => {
    const { stderr } = await shop.deploy(file("db:2", "crash"));
    expect(stderr).toContain("db stays as it is, because its new image has become ready");
    expect(stderr).toMatch(
      /was rolled back to release 1, except for db\.\n.*\n.*rollback -p myshop 1\n$/,
    );
    expect(await shop.output("history -p myshop")).toContain("rollback to 1, except for db");
    await shop.output("rollback -p myshop");
    expect(await imagesOf("db", "web")).toEqual(["db:2", "web:1"]);
  });

  test("`skep ps` shows its running task alone after a mistyped image", async () => {
    await shop.deploy(file("missing", "web:1"));
    expect(await shop.output("ps -p myshop --all --format {{.Image}} db")).toContain("missing");
    expect(await shop.output("ps -p myshop --format {{.Image}} db")).toBe("db:1\n");
  });

  test("stays if an interrupted deployment has brought its image", async () => {
    await shop.deployInterrupted(file("db:2", "web:1"));
    await shop.swarm.clock.advance(30_000);
    await shop.deploy(file("db:2", "crash"));
    expect(await imagesOf("db", "web")).toEqual(["db:2", "web:1"]);
  });

  test("returns if its new image only runs for a moment", async () => {
    await shop.deploy(file("crash", "web:2"));
    expect(await imagesOf("db", "web")).toEqual(["db:1", "web:1"]);
  });

  test("does not give its data back to the former image under its former name", async () => {
    const { stderr } = await shop.deploy(file("db:2", "crash", "store"), "--prune");
    expect(stderr).toContain("Nothing was undone, because the new image of store has become ready");
    expect(shop.state.serviceByName("myshop_db")).toBeUndefined();
  });
});
