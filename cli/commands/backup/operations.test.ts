/** What the commands for backups ask of a group, and what they say about it. */
import { once } from "node:events";
import { createServer } from "node:http";

import { afterEach, beforeEach, expect, test } from "vitest";

import { ErrorResponse, FakeDaemon } from "../../../test/setup/fake-daemon.js";
import { runSkep } from "../../../test/setup/run-skep.js";
import { VolumeApi } from "../../../test/setup/volume-api.js";

let world: VolumeApi;
beforeEach(async () => {
  world = await VolumeApi.start();
  await world.addRepository();
  const Labels = { "skep.backup.data.recover_after": "1m", "skep.backup.log.keep": "1" };
  await world.addService("db", ["data", "log"], { Labels });
  for (const [key, check] of [
    ["data", "passed"],
    ["log", "failed"],
  ] as const) {
    await world.addCopy(key, `${key}copy`, "host1");
    const snapshots = [{ id: "abcd1234", atMs: 0, content: "files", bytes: 1, check } as const];
    await world.change(key, (volume) => ({ ...volume, backups: { ...volume.backups, snapshots } }));
  }
});
afterEach(() => world[Symbol.asyncDispose]());

test.each(["run", "restore"])("%s of two members is one operation", async (verb) => {
  const steps = [() => world.end("completed", "done")];
  expect(await world.skep(`backup ${verb} log data`, { steps })).toMatchObject({
    status: 0,
    stdout: "data, log: done\n",
  });
});

test("run can ignore the minimum of ready tasks", async () => {
  await world.skep("backup run -d --ignore-min-available data");
  expect(world.operations).toMatchObject([{ ignoresMinimum: true }]);
});

test("run covers the volumes of all replicas, and goes on after a failure", async () => {
  await world.addCopy("data@db.2", "replica2", "host2");
  const { status, stderr, stdout } = await world.skep("backup run -d other data");
  expect([status, stdout]).toEqual([1, "data\nlog\ndata@db.2\n"]);
  expect(stderr).toContain("volume other not found");
});

test("run without names says which volumes it leaves out", async () => {
  expect((await world.skep("backup run -d")).stderr).not.toContain("not backed up");
  await world.addService("files", ["uploads"]);
  await world.addCopy("uploads", "upload1", "host1");
  await world.addService("etcd", ["member"], { Labels: { "skep.volumes.replicated": "true" } });
  await world.addCopy("member", "member1", "host1");
  await world.change("member", (volume) => ({ ...volume, slots: ["etcd.1"] }));
  expect((await world.skep("backup run -d")).stderr).toContain("not backed up: uploads. ");
});

test.each(["run", "restore", "verify"])("%s suggests the full name of a volume", async (verb) => {
  await world.addService("cache", ["shop_cache"], {
    Labels: { "skep.backup.shop_cache.keep": "1" },
  });
  await world.addCopy("shop_cache", "cache1", "host1");
  const { stderr } = await world.skep(`backup ${verb} -d cache`);
  expect(stderr).toContain("did you mean shop_cache?");
  expect((await world.skep(`backup ${verb} -d data`)).stderr).not.toContain("did you mean");
});

test.each(["restore", "verify"])("%s warns of a name that no volume has", async (verb) => {
  expect((await world.skep(`backup ${verb} -d dtaa`)).stderr).toContain("no backups of dtaa");
  expect((await world.skep(`backup ${verb} -d data`)).stderr).not.toContain("no backups");
});

test("restore names the group and its failed check before it asks", async () => {
  const question =
    "This restores data, log. What was written since the backup stays only in kept copies. Continue? [y/N] (shown)";
  const restore = (answer: string) =>
    world.skep("backup restore -d data", { answers: { [question]: answer } });
  expect((await restore("n")).stderr).toMatch(
    /^Warning: .* of log has failed its check\nnothing was restored\n$/,
  );
  expect(world.operations).toEqual([]);
  expect((await restore("y")).stderr).toMatch(/^Warning: .* of log has failed its check\n$/);
  expect(world.operations).toHaveLength(1);
});

test("restore warns without a terminal, too", async () => {
  expect((await world.skep("backup restore -d data")).stderr).toContain("has failed its check");
});

test("ls shows the checks, and why a recovery cannot begin", async () => {
  expect((await world.skep("backup ls")).stdout).toMatch(
    /^data .* a recovery cannot begin: volume log has no recover_after$/m,
  );
  expect((await world.skep("backup ls data")).stdout).toMatch(/^abcd1234 .* passed$/m);
  expect((await world.skep("backup ls log")).stdout).toMatch(/^abcd1234 .* failed$/m);
});

test.each([403, 404])(
  "run follows a manager of release 0.3, which answers new routes with %i",
  async (status) => {
    const socketPath = `${world.api.socketPath}.old`;
    const History = [{ ID: "a", Result: "completed", Message: "stored" }];
    await using server = createServer(({ method, url = "" }, response) => {
      const body =
        method === "POST" ? { ID: "a" } : { Volumes: [{ Name: "data", HasPolicy: true, History }] };
      response
        .writeHead(url.includes("/backups") ? 200 : status, { connection: "close" })
        .end(JSON.stringify(body));
    });
    await once(server.listen(socketPath), "listening");
    expect(await runSkep(["backup", "run", "data"], { socketPath })).toMatchObject({
      status: 0,
      stdout: "data: stored\n",
    });
  },
);

test.each(["restore", "verify"])("%s of a mistyped name leaves no row", async (verb) => {
  const steps = [() => world.end("failed", "the repository has no backup of dtaa")];
  const { status, stderr } = await world.skep(`backup ${verb} dtaa`, { steps });
  expect([status, stderr]).toEqual([1, expect.stringContaining("has no backup of dtaa")]);
  expect((await world.skep("backup ls")).stdout).not.toContain("dtaa");
  expect((await world.skep("volume inspect dtaa")).stderr).toContain("not found");
});

test("setup outlasts an election", async () => {
  const setUps = [new ErrorResponse(503, "The swarm does not have a leader.", "no-leader")];
  await using daemon = await FakeDaemon.start({
    "GET /skep/v1/backups": () => ({ Volumes: [] }),
    "POST /skep/v1/backup-repository": () => setUps.shift() ?? { ID: "a" },
    "GET /skep/v1/volume-operations/a": () => ({ ID: "a", Result: "completed", Message: "done" }),
  });
  const { socketPath } = daemon;
  expect(await runSkep(["backup", "setup", "--keep=3"], { socketPath })).toMatchObject({
    status: 0,
    stdout: "@cluster: done\n",
  });
});
