// What the commands say about standbys, against the real API.
import { once } from "node:events";

import { describe, expect, test } from "vitest";

import { standbyMetrics } from "../../manager/features/volumes/monitoring/core/standby-metrics.js";
import { standbyPoller } from "../../manager/features/volumes/monitoring/standby-ages.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { formatTime } from "../../shared/model/format-time.js";
import { sampleNode } from "../samples/objects.js";
import { testLogger } from "../setup/bug-watch.js";
import { shop, StandbySwarm } from "../setup/standby-swarm.js";

const ALL = shop("x-standby: true");

describe("a deployment", () => {
  test("plans the standbys once, replaces no task, and says what goes on", async () => {
    await using world = await StandbySwarm.start();
    await world.deploy(shop());
    const [task] = await world.swarm.tasks("shop_db");
    expect((await world.deploy(ALL, "--plan")).stdout).toContain(
      "converting shop_data, shop_files stops shop_db, shop_web once",
    );
    await world.reportCopies("pooled");
    const { status, stderr, stdout } = await world.deploy(ALL);
    expect(status).toBe(0);
    expect(stdout).toContain("keep a standby of shop_data, shop_files on another host");
    expect(stdout).not.toContain("converting");
    expect(stderr).toMatch(/Volume shop_data has no standby yet: .* That goes on in the cluster/);
    expect(await world.swarm.tasks("shop_db")).toMatchObject([{ ID: task!.ID }]);

    await world.makeStandby();
    const again = await world.deploy(ALL);
    expect(again.stdout).not.toContain("keep a standby");
    expect(stdout).toContain("cannot do without n1");
    expect(again.stdout).not.toContain("cannot do without");
    expect((await world.deploy(shop(), "--plan")).stderr).toContain(
      '"shop_data" loses its standby',
    );
  });

  test("names a volume that only belongs to the group", async () => {
    await using world = await StandbySwarm.start();
    const compose = shop("", { data: "x-standby: true" }).replace(
      "[data:/data]",
      "[data:/d, files:/f]",
    );
    expect((await world.deploy(compose, "--plan")).stdout).toContain("that includes shop_files");
  });

  test("warns of hosts that cannot keep a standby, and of what ties a service", async () => {
    await using world = await StandbySwarm.start();
    const warnings = async (compose: string) => (await world.deploy(compose, "--plan")).stderr;
    expect(await warnings(ALL)).toBe("");
    await world.swarm.report("n2", { Pool: { Unavailable: "install btrfs-progs" } });
    expect(await warnings(ALL)).toMatch(/not every host .* n2 cannot have a pool: install btrfs/);
    const pinned = "deploy: { placement: { constraints: [node.role==worker] } }";
    expect(await warnings(shop("x-standby: true", { db: pinned }))).toMatch(
      /no standby of shop_data .* no second host fits: the constraints of shop_db exclude node manager1/,
    );
    expect(await warnings(ALL.replace("files:/files", "files:/files, /srv/x:/x"))).toContain(
      "shop_web cannot start on a standby, because it also needs the directory /srv/x",
    );
  });

  test("warns of a service that is never restarted only until it has finished", async () => {
    await using world = await StandbySwarm.withStandby();
    const compose = shop("x-standby: true", { db: 'restart: "no"' });
    const warnings = async () => (await world.deploy(compose, "--plan")).stderr;
    await world.deploy(compose, "--detach");
    await world.swarm.clock.advance(MINUTE_MS);
    expect(await warnings()).toContain("shop_db cannot start on a standby");
    const { committed } = world.swarm.api.store;
    for (const task of committed.tasksOfService(committed.serviceByName("shop_db")!.id))
      if (task.status.state === "running") await world.swarm.hosts.end(task.id, 0);
    await world.swarm.clock.advance(MINUTE_MS);
    expect(await warnings()).not.toContain("cannot start on a standby");
  });

  test("is refused while a manager has an earlier release", async () => {
    await using world = await StandbySwarm.start();
    const old = sampleNode({ id: "old", release: { Version: "0.5.0", StateFormat: 10 } });
    const node = { ...old, manager: { memberId: "old", address: "10.0.0.2:2377" } };
    await world.swarm.api.store.update((tx) => tx.apply({ kind: "create-node", node }));
    expect((await world.deploy(ALL)).stderr).toContain("update old (0.5.0) first");
  });

  test("keeps its standbys when it is rolled back", async () => {
    await using world = await StandbySwarm.start();
    await world.deploy(shop());
    await world.reportCopies("pooled");
    await world.deploy(ALL.replace("image: web", "image: web2"));
    expect(await world.swarm.skep("rollback -p shop")).toMatchObject({ status: 0 });
    const { Labels, TaskTemplate } = (await world.swarm.service("shop_web")).Spec;
    expect(TaskTemplate?.ContainerSpec?.Image).not.toContain("web2");
    expect(Labels).toHaveProperty(["skep.standby.shop_files.enabled"], "true");
  });
});

test("`stack rm` says where the volumes stay, and that their standby ends", async () => {
  await using world = await StandbySwarm.withStandby();
  expect((await world.swarm.skep("stack rm shop")).stderr).toBe(
    "The volumes shop_data, shop_files stay on n1, and no longer have a standby.\n",
  );
});

test("the flags of a service set, change and end its standby", async () => {
  await using world = await StandbySwarm.start();
  const { swarm } = world;
  const create = (flags: string) =>
    swarm.skep(`service create -d --name x --no-resolve-image ${flags} img`);
  const mounting = "--mount source=v,target=/v -p 80:80";
  const labelled = (label: string) => create(`${mounting} --label skep.standby.${label}`);
  expect((await create("--standby")).stderr).toContain("--standby needs a named volume");
  expect((await create("--standby --mount source=v,target=/v")).stderr).toContain("on no network");
  expect((await create(`--standby --mode global ${mounting}`)).stderr).toContain("global service");
  expect((await labelled("v.enabled=maybe")).stderr).toContain("must be true or false");
  expect((await labelled("v.max_age=5m")).stderr).toContain(
    "needs the label skep.standby.v.enabled",
  );
  expect((await labelled("w.enabled=true")).stderr).toContain("x does not mount it");
  expect((await create(`--standby ${mounting}`)).stderr).toContain("keep a standby of v");

  const other = "service create -d --name y --no-resolve-image --mount source=v,target=/v img";
  expect((await swarm.skep(other)).stderr).toContain('service x asks for a standby of volume "v"');
  await swarm.skep("service update -d --standby-max-age 5m x");
  expect((await swarm.service("x")).Spec.Labels).toHaveProperty(["skep.standby.v.max_age"], "5m");
  const ended = await swarm.skep("service update -d --standby=false x");
  expect(ended.stderr).toContain('"v" loses its standby');
  expect(Object.keys((await swarm.service("x")).Spec.Labels ?? {}).join()).not.toContain("standby");
});

describe("volume ls", () => {
  test("has its column only with standbys, and shows each state", async () => {
    await using plain = await StandbySwarm.start();
    expect((await plain.swarm.skep("volume ls")).stdout).not.toContain("STANDBY");
    await using world = await StandbySwarm.withStandby();
    const list = () => world.swarm.skep("volume ls");
    expect((await list()).stdout).toMatch(/STANDBY\nshop_data .* n2: current, 2s old\n/);

    world.answer = (_nodeId, _order, { onMoments }) =>
      Promise.resolve(
        onMoments?.({ moments: [], transfers: [{ key: "shop_data", bytes: 2 ** 21 }] }),
      );
    await world.reportRounds("nothing");
    expect((await list()).stdout).toContain("n2: copying, 2 MiB so far");
    const LateSince = formatTime(world.swarm.clock.wallMs() - 5 * MINUTE_MS);
    await world.reportRounds({ LateSince, Error: "timed out" });
    expect(await list()).toMatchObject({
      stdout: expect.stringContaining("n2: late, 5m old"),
      stderr: expect.stringContaining("cannot update its standby on n2: timed out."),
    });
  });

  test("waits a second for a standby that does not answer", async () => {
    await using world = await StandbySwarm.withStandby();
    world.answer = async (_nodeId, _order, { signal }) => {
      await Promise.all([once(signal, "abort"), world.swarm.clock.advance(1_000)]);
      signal.throwIfAborted();
    };
    expect((await world.swarm.skep("volume ls")).stdout).toContain("n2: current\n");
  });
});

test("the leader's metrics have the state and the last measured age", async () => {
  await using world = await StandbySwarm.withStandby();
  const { api, clock } = world.swarm;
  const { memory, store } = api;
  const poller = standbyPoller({
    clock,
    logger: testLogger,
    memory,
    store,
    volumes: { carryOut: world.answer },
  });
  await poller.pass({
    signal: new AbortController().signal,
    repeat: () => undefined,
    repeatAfter: () => undefined,
  });
  const [states, ages] = standbyMetrics({ memory, view: store.committed }, clock.wallMs());
  const labels = { volume: "shop_data" };
  expect(states).toMatchObject({
    samples: expect.arrayContaining([{ labels: { ...labels, state: "current" }, value: 1 }]),
  });
  expect(ages).toMatchObject({ samples: expect.arrayContaining([{ labels, value: 1.8 }]) });
});

describe("the drill and the status", () => {
  test("advise the line for a volume that would wait", async () => {
    await using world = await StandbySwarm.start();
    await world.deploy(shop());
    expect((await world.swarm.skep("drill n1")).stdout).toContain("`x-standby: true`");
    expect((await world.swarm.skep("status")).stdout).toContain("A standby of shop_data");
  });

  test.each([
    ["has opted out", { data: "x-standby: false" }],
    ["cannot have a standby", { db: "network_mode: host" }],
  ])("do not advise the line for a volume that %s", async (_, keys) => {
    await using world = await StandbySwarm.start();
    await world.deploy(shop("", keys));
    expect((await world.swarm.skep("status")).stdout).toContain("A standby of shop_files:");
  });

  test("accept a current standby, but no late one", async () => {
    await using world = await StandbySwarm.withStandby();
    const { swarm } = world;
    expect((await swarm.skep("status")).stdout).not.toContain("A standby of");
    expect(await swarm.skep("drill n1")).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(
        /shop_db returns .* last seconds of writes: it starts on n2 from its standby/,
      ),
    });
    await swarm.api.store.update((tx) => {
      const { id: nodeId, status } = tx.view.node(swarm.nodeId("n1"))!;
      tx.apply({ kind: "observe-node", nodeId, status: { ...status, address: "192.0.2.77" } });
    });
    expect((await swarm.skep("drill --live --yes n1")).stderr).toContain("Use --allow-takeover");
    await world.reportRounds({ LateSince: formatTime(swarm.clock.wallMs() - 5 * MINUTE_MS) });
    expect(await swarm.skep("drill n1")).toMatchObject({
      status: 1,
      stdout: expect.stringContaining("because no standby would take over"),
    });
  });
});
