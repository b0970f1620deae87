// A snapshot precedes a release of a stack whose volumes have a standby, and an undo or a rollback restores it.
import { beforeEach, describe, expect, test } from "vitest";

import { beginOperation } from "../../manager/features/volumes/operations/requests.js";
import { putRepository } from "../../manager/features/volumes/records/write-volumes.js";
import { repositoryFacts } from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { HOUR_MS, MINUTE_MS } from "../../shared/core/time.js";
import { seededRandom } from "../../shared/ports/random.js";
import { DataProject } from "../backups/data-project.js";
import { runAdvice } from "../setup/advice.js";

const CHECK = "healthcheck: { test: [CMD, check], interval: 1s }";
const PORT = 'ports: ["80:80"]';
const UPLOADS = "volumes: [uploads:/uploads]";
const START_FIRST = "deploy: { update_config: { order: start-first } }";
const ON_N1 = "deploy: { placement: { constraints: [node.hostname==n1] } }";

let project: DataProject;
beforeEach(async () => {
  project = await DataProject.start();
});

function file(image: string, keys = [CHECK, PORT, UPLOADS], others = "", standby = true): string {
  return `x-standby: ${standby}
services:
  db: { image: db, volumes: [data:/data], ${ON_N1} }
  app: { image: "${image}", depends_on: [db], ${keys.includes(START_FIRST) ? "" : `${ON_N1},`} ${keys.join(", ")} }
  ${others}
volumes: { data: {}, uploads: {} }`;
}

/** The version `sick` migrates the data when it starts. */
async function run(compose = file("app:1")): Promise<void> {
  await project.shop.deployed(compose);
  await project.shop.swarm.clock.advance(MINUTE_MS);
  project.write("rows");
  for (const image of ["sick", "crash"])
    project.onStart.set(image, () => project.write("migrated"));
  project.takeEvents();
}

function current(): string[] {
  return project.disks.filter((disk) => !disk.includes(".kept"));
}

function kept(): string[] {
  return project.disks.filter((disk) => disk.includes("data.kept"));
}

describe("the undo", () => {
  test("restores what the old version wrote last, if the new one never served", async () => {
    await run();
    project.onEnd.set("app:1", () => project.write("last order"));
    const { status, stderr, stdout } = await project.shop.deploy(file("sick"));
    expect(stdout).toContain("take a snapshot of myshop_data, myshop_uploads");
    const events = project.takeEvents();
    expect(events.slice(0, 3)).toEqual(["end app:1 on n1", "snapshot on n1", "start sick on n1"]);
    expect(events.slice(-3)).toEqual(["end db on n1", "start db on n1", "start app:1 on n1"]);
    expect(status).toBe(1);
    expect(stderr).toContain(
      "The data of myshop_data, myshop_uploads has returned to the snapshot before release 2, because nothing has served since.",
    );
    expect(current()).toEqual(["n1 data=last order", "n1 uploads=last order"]);
    expect(kept()).toEqual(["n1 data.kept=migrated"]);
    expect(await project.shop.output("history -p myshop 2")).toContain(
      "has returned to the snapshot",
    );
  });

  test("restores the database of an application that has no volume itself", async () => {
    await run(file("app:1", [CHECK, PORT]));
    await project.shop.deploy(file("sick", [CHECK, PORT]));
    expect(project.disks).toEqual(["n1 data.kept=migrated", "n1 data=rows"]);
  });

  test.each([
    [
      "the old version serves until the new one is ready",
      "sick",
      [CHECK, PORT, START_FIRST],
      "",
      "app",
    ],
    ["the new version has no check", "crash", [PORT, UPLOADS], "", "app"],
    [
      "the new version has a port of its host",
      "sick",
      [CHECK, UPLOADS, "ports: [{ target: 80, published: 80, mode: host }]"],
      "",
      "app",
    ],
    ["the new version fetches its work itself", "sick", [CHECK, UPLOADS], "", "app"],
    ["another service goes on", "sick", undefined, "bot: { image: bot, depends_on: [db] }", "bot"],
  ])("leaves the data if %s, and offers the snapshot", async (_, image, keys, others, name) => {
    await run(file("app:1", keys, others));
    const { stderr } = await project.shop.deploy(file(image, keys, others));
    expect(stderr).toContain(
      `has not returned to the snapshot before release 2, because ${name} may have served since.`,
    );
    expect(current()).toContain("n1 data=migrated");

    await runAdvice(stderr, "rollback --restore-data", (line) => project.shop.swarm.skep(line));
    expect([current()[0], kept()]).toEqual(["n1 data=rows", ["n1 data.kept=migrated"]]);
  });

  test("leaves the data if a service of another stack can reach the database", async () => {
    await run();
    await project.shop.output("service create -d --name report --network myshop_default report");
    const { stderr } = await project.shop.deploy(file("sick"));
    expect(stderr).toContain("because db may have served since");
    expect(current()).toContain("n1 data=migrated");
  });

  test.each([
    ["files:/files", "myshop_files"],
    ["/srv/files:/files", "/srv/files"],
  ])("leaves the data if the snapshot lacks %s", async (mount, source) => {
    const compose = (image: string): string =>
      file(image, [CHECK, PORT, `volumes: [${mount}]`]).replace(
        "uploads: {}",
        "files: { x-standby: false }",
      );
    await run(compose("app:1"));
    const { stderr } = await project.shop.deploy(compose("sick"));
    expect(stderr).toContain(`because the snapshot lacks ${source}.`);
    expect(current()).toContain("n1 data=migrated");
    expect(await project.shop.output("rollback -p myshop --restore-data 1")).toContain(
      `It lacks ${source}, where nothing was taken back.`,
    );
  });

  test("leaves the data if the new version was ready for a moment", async () => {
    await run();
    const { hosts, clock } = project.shop.swarm;
    project.onStart.set("app:2", () => {
      project.write("an order");
      clock.after(2_500, () => {
        const [task] = project.shop.state
          .tasksInState("running")
          .filter(({ revision }) => revision === 2);
        if (task !== undefined) void hosts.end(task.id, 1);
      });
    });
    const { stderr } = await project.shop.deploy(file("app:2"));
    expect(stderr).not.toContain("has returned to the snapshot");
    expect([stderr, current()[0]]).toEqual([
      expect.stringContaining("has failed"),
      "n1 data=an order",
    ]);
  });

  test("starts the old version on the newer data if the restore fails", async () => {
    await run();
    project.ports.refuse("seal", "the hold has ended");
    const { stderr } = await project.shop.deploy(file("sick"));
    expect(stderr).toContain(
      "The snapshot before release 2 could not be restored: the hold has ended",
    );
    expect([project.takeEvents().at(-1), current()[0]]).toEqual([
      "start app:1 on n1",
      "n1 data=migrated",
    ]);
  });

  test("restores the snapshot with a change of leader at any step", async () => {
    let step = 1;
    for (; ; step++) {
      project = await DataProject.start();
      await run();
      project.onEnd.set("app:1", () => project.write("last order"));
      const { stderr, wasElected } = await project.deployWithElection(file("sick"), step);
      expect(stderr, `step ${step}`).toContain("was rolled back to release 1");
      expect(project.disks, `step ${step}`).toEqual([
        "n1 data.kept=migrated",
        "n1 data=last order",
        "n1 uploads.kept=migrated",
        "n1 uploads=last order",
      ]);
      if (!wasElected) break;
    }
    expect(step).toBeGreaterThan(20);
  }, 300_000);
});

describe("a rollback", () => {
  async function release(compose = file("app:2")): Promise<void> {
    await project.shop.deployed(compose);
    project.write("new orders");
    await project.shop.swarm.clock.advance(2 * HOUR_MS);
    project.takeEvents();
  }

  test("offers the snapshot, and leaves the data", async () => {
    await run();
    await release();
    expect(await project.shop.output("rollback -p myshop")).toContain(
      "The snapshot of myshop_data, myshop_uploads was taken 2 hours ago, before release 2. To restore it, and set aside what was written since, run: skep rollback --restore-data -p myshop 1",
    );
    expect(current()).toEqual(["n1 data=new orders", "n1 uploads=new orders"]);
  });

  test("restores it on request, and lets the next deployment migrate again", async () => {
    const job = (version: number): string =>
      `migrate: { image: once, command: ["${version}"], restart: "no", depends_on: [db] }`;
    const keys = [CHECK, PORT];
    await run(file("app:1", keys, job(1)));
    project.onStart.set("once", () => project.write("migrated"));
    await release(file("app:2", keys, job(2)));
    const output = await project.shop.output("rollback -p myshop --restore-data");
    expect(await project.shop.history()).toContain("3 succeeded rollback to 1");
    expect(output).toContain(
      "remove job myshop_migrate, so that the next deployment runs it again",
    );
    expect(output).toContain(
      "The data of myshop_data has returned to the snapshot before release 2.",
    );
    expect(project.takeEvents()).toEqual([
      "end app:2 on n1",
      "end db on n1",
      "start db on n1",
      "start app:1 on n1",
    ]);
    expect(project.disks).toEqual(["n1 data.kept=new orders", "n1 data=rows"]);
    await project.shop.deployed(file("app:2", keys, job(2)));
    expect(current()).toEqual(["n1 data=migrated"]);
  });

  test("fails if the data does not return, and leaves no service stopped", async () => {
    await run();
    await release();
    project.ports.refuse("hold", "the node refuses");
    const { status, stderr } = await project.shop.swarm.skep("rollback -p myshop --restore-data");
    expect([status, stderr]).toEqual([
      1,
      expect.stringContaining("could not be restored: the node refuses"),
    ]);
    expect(project.takeEvents()).toEqual(["end app:2 on n1", "start app:1 on n1"]);
  });

  test("that fails before the turn of a stopped service starts it nevertheless", async () => {
    const compose = (version: number): string =>
      file(`app:${version}`)
        .replace("image: db,", `image: "db:${version}", ${CHECK},`)
        .replace("[db]", "{ db: { condition: service_healthy } }");
    await run(compose(1));
    await release(compose(2));
    const { swarm } = project.shop;
    project.onStart.set("db:1", () => queueMicrotask(() => void swarm.report("n1", {}, "down")));
    const { stderr } = await swarm.skep("rollback -p myshop --restore-data --timeout 5s");
    expect(stderr).toContain("db (healthy)");
    project.onStart.clear();
    await swarm.report("n1", {}, "ready");
    await swarm.clock.advance(MINUTE_MS);
    expect(project.takeEvents().filter((event) => event.includes("app"))).toEqual([
      "end app:2 on n1",
      "start app:1 on n1",
    ]);
  });

  test("refuses to restore without a snapshot, and for an operator", async () => {
    await run();
    project.ports.refuse("snapshot");
    await release();
    const { swarm } = project.shop;
    const { stderr } = await swarm.skep("rollback -p myshop --restore-data");
    expect(stderr).toContain("has no whole snapshot of the data of release 1");
    const call = {
      method: "POST",
      path: "/skep/v1/stacks/myshop/rollback/plan",
      body: { RestoreData: true },
    };
    expect((await swarm.api.callAs("operator", call)).text).toContain(
      "restoring the data needs the role admin",
    );
    expect(project.takeEvents()).toEqual([]);
  });
});

describe("the snapshot", () => {
  test.each([
    ["refuse", "it has failed"],
    ["hang", "node n1 has not answered in time"],
  ] as const)("that a node lets %s leaves no service stopped", async (fault, cause) => {
    await run();
    project.ports[fault]("snapshot");
    const { stderr } = await project.shop.deployed(file("app:2"));
    expect(stderr).toContain(
      `no snapshot precedes this release, so no rollback can restore the present data: ${cause}`,
    );
    expect(project.takeEvents()).toEqual([
      "end app:1 on n1",
      "snapshot on n1",
      "start app:2 on n1",
    ]);
    expect(await project.shop.output("volume ls")).not.toContain("snapshot");
  });

  test("stops nothing for an image that is missing", async () => {
    await run();
    expect((await project.shop.deploy(file("missing"))).status).toBe(1);
    expect(project.takeEvents()).toEqual([]);
  });

  test("is displaced by later ones, unlike the data that a restore has set aside", async () => {
    const { shop } = project;
    await run();
    await shop.deploy(file("sick"));
    for (const version of [2, 3, 4, 5]) {
      project.write(`before ${version}`);
      await shop.deployed(file(`app:${version}`));
    }
    const texts = (): string[] => kept().map((disk) => disk.replace("n1 data.kept=", ""));
    expect(texts()).toEqual(["before 3", "before 4", "before 5", "migrated"]);
    await shop.swarm.report("n1", { Pool: { Room: "low" } });
    await shop.swarm.clock.advance(MINUTE_MS);
    expect(texts()).toEqual(["before 5", "migrated"]);
    await shop.output("volume revert myshop_data");
    expect(current()).toContain("n1 data=migrated");
  });

  test("gives way to a full pool, although its volume's record does not change", async () => {
    const { swarm } = project.shop;
    await run();
    await project.shop.deployed(file("app:2"));
    await swarm.clock.advance(20 * MINUTE_MS);
    await project.elect();
    await swarm.clock.advance(MINUTE_MS);
    expect(kept()).toHaveLength(1);
    await swarm.report("n1", { Pool: { Room: "full" } });
    await swarm.clock.advance(MINUTE_MS);
    expect(kept()).toEqual([]);
  });

  test("is listed, and is no copy that a plain revert would take", async () => {
    await run();
    await project.shop.deployed(file("app:2"));
    expect(await project.shop.output("volume ls")).toContain("snapshot before release 2");
    const { stderr } = await project.shop.swarm.skep("volume revert myshop_data");
    expect(stderr).toContain("volume myshop_data has no kept copy");
  });
});

describe("a deployment that adds a standby", () => {
  test("waits for the conversion, and shows it", async () => {
    await run(file("app:1", undefined, "", false));
    const { stderr, stdout } = await project.shop.deployed(file("app:2"), "--watch");
    expect(stdout + stderr).toContain("myshop_data: converted for its standby");
    expect(project.ports.disks.map(({ isPooled, text }) => [isPooled, text])).toEqual([
      [true, "rows"],
      [true, "rows"],
    ]);
    expect(await project.shop.history()).toEqual([
      expect.anything(),
      expect.stringMatching(/^2 succeeded/),
    ]);
  });

  test("waits for a backup that is in the way", async () => {
    const compose = (standby: boolean): string =>
      file("app:1", undefined, "", standby).replace(
        "data: {}",
        "data: { x-backup: { schedule: '@yearly' } }",
      );
    await run(compose(false));
    const { api, clock } = project.shop.swarm;
    const settings = { repository: "/backups", image: "restic", schedule: "@yearly", keep: "1" };
    await api.store.update((tx) =>
      putRepository(tx, { ...repositoryFacts(tx.view), settings, listedEpoch: 0 }),
    );
    project.ports.during("upload", () => new Promise<void>((end) => clock.after(90_000, end)));
    const request = { operation: "backup" as const, volumes: ["myshop_data"] };
    await api.store.update((tx) => beginOperation(tx, request, seededRandom("backup")));
    const { stderr, stdout } = await project.shop.deployed(compose(true));
    expect(project.ports.awaitedCalls).toEqual([]);
    expect(stdout + stderr).toContain("myshop_data: converted for its standby");
  });

  test("warns of a minimum that forbids the conversion, and does not wait for ever", async () => {
    const keys = [CHECK, PORT, UPLOADS, "x-min-available: 1"];
    await run(file("app:1", keys, "", false));
    const { status, stderr } = await project.shop.deploy(file("app:1", keys));
    const reason = "service myshop_app needs 1 ready task, and has 1";
    expect(stderr).toContain(`its conversion must stop a task, but ${reason}`);
    expect([status, stderr]).toEqual([1, expect.stringContaining("conversion has not begun")]);
  });

  test("fails without an undo if the conversion fails", async () => {
    await run(file("app:1", undefined, "", false));
    project.ports.refuse("first pass myshop_data", "the pool is full");
    const { status, stderr } = await project.shop.deploy(file("app:2"));
    expect(status).toBe(1);
    expect(stderr).toContain(
      "the conversion of volume myshop_data for its standby has failed: the pool is full",
    );
    expect(stderr).toContain("Nothing was undone, because the release is not the cause.");
    expect((await project.shop.deployed(file("app:3"))).stderr).toContain(
      "WARNING: the conversion of volume myshop_data",
    );
  });
});
