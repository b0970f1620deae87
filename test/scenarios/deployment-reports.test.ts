// What a deployment leaves behind, and must name: a migration, a former service, and its watch.
import { afterEach, beforeEach, expect, test } from "vitest";

import { describeFailedRelease } from "../../manager/features/notifications/core/failed-release.js";
import { releasesOf } from "../../manager/store/records/core/read-releases.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { runAdvice } from "../setup/advice.js";
import { ReleasedProject, web } from "../setup/released-project.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const STAYS = "The migration is not undone: what migrate has changed in the data stays.";

function migrated(image: string, step: number): string {
  const needs = "depends_on: { migrate: { condition: service_completed_successfully } }";
  return `${web(image, needs)}  migrate: { image: once, command: "${step}" }`;
}

test.each([
  ["deployment", "crash"],
  ["watch", "crash-later"],
])("an undo after a failed %s says that the migration stays", async (_, image) => {
  await shop.deployed(migrated("web:1", 1));
  const notifications = new Set<string | undefined>();
  shop.swarm.api.store.watch(() => {
    const newest = releasesOf(shop.state, "myshop").at(-1)!;
    if (newest.Outcome === "failed") notifications.add(describeFailedRelease(shop.state, newest));
  });
  const { stderr } = await shop.deploy(migrated(image, 2), "--watch");
  expect(stderr).toContain(`was rolled back to release 1.\n${STAYS}\n`);
  expect([...notifications]).toEqual([expect.stringContaining(STAYS)]);
  expect((await shop.history()).at(-1)).toBe(
    "3 succeeded automatic rollback to 1; migration stays (migrate)",
  );
  for (const number of [2, 3])
    expect(await shop.output(`history -p myshop ${number}`)).toContain(STAYS);
  expect((await shop.swarm.skep("operation attach myshop")).stdout).toContain(STAYS);
});

test("a rollback names the migrations since its target, also a removed one", async () => {
  await shop.deployed(migrated("web:1", 1));
  await shop.deployed(migrated("web:2", 1));
  expect(await shop.output("rollback -p myshop --plan")).not.toContain(STAYS);
  await shop.deployed(migrated("web:3", 2));
  await shop.deployed(web("web:4"), "--prune");
  expect(await shop.output("rollback -p myshop --plan 3")).not.toContain(STAYS);
  expect(await shop.output("rollback -p myshop 2")).toContain(STAYS);
});

test("services that have left the files are named, with the command that removes them", async () => {
  const tools = (keys: string): string => `  tools: { image: tools, ${keys} }\n`;
  await shop.deployed(`${web("web")}${tools("")}  worker: { image: worker }`);
  const file = `${web("web")}${tools("profiles: [debug]")}`;
  for (const flags of ["--plan", ""]) {
    const { stderr, stdout } = await shop.deployed(file, flags);
    expect(stdout).not.toContain("nothing has changed");
    expect(stdout).toContain("leave service myshop_tools as it is");
    expect(stderr).toContain("myshop_tools keeps its old code, because none of its profiles");
    expect(stderr).toContain("myshop_worker keeps its old code, because it is not in the files");
  }
  const { stderr } = await shop.deployed(file, "--quiet");
  await runAdvice(stderr, "service rm myshop_worker", (line) => shop.swarm.skep(line));
  expect((await shop.deployed(file)).stderr).not.toContain("worker");
  expect((await shop.deployed(file, "--prune")).stderr).not.toContain("old code");
});

test("a release has not succeeded while it is watched", async () => {
  const { stdout } = await shop.deployed(web("web:1"));
  expect(stdout).toContain("The release is watched for 5 more minutes.");
  await shop.swarm.clock.advance(2 * MINUTE_MS);
  expect(await shop.output("history -p myshop")).toMatch(/ watched +\+web\n/);
  expect(await shop.output("history -p myshop 1")).toMatch(/Outcome: +watched\n.* 3 more minutes/);
  expect(await shop.history()).toEqual(["1 succeeded +web"]);

  await runAdvice(stdout, "operation attach", (line) => shop.swarm.skep(line));
  expect(await shop.output("history -p myshop")).toMatch(/ succeeded +\+web\n/);
  expect((await shop.deployed(web("web:2"), "--watch")).stdout).not.toContain("is watched");
});

test("a missing repository is named once", async () => {
  shop.swarm.keepProblems();
  const file = `services:
  db: { image: db, volumes: ["a:/data"] }
  files: { image: files, volumes: ["b:/data"] }
volumes: { a: { x-backup: { schedule: "@daily" } }, b: { x-backup: { schedule: "@daily" } } }`;
  await shop.deployed(file);
  await shop.swarm.clock.advance(30 * MINUTE_MS);
  expect(await shop.output("problem ls")).toContain("No repository is set up");
  const { stderr } = await shop.deployed(file);
  expect(stderr.match(/.*no backups are taken.*/g)).toEqual([
    expect.stringMatching(/^myshop_db, myshop_files: no backups are taken: /),
  ]);
});

test("an explanation does not count on a version that has not become ready", async () => {
  const checked = "healthcheck: { test: [CMD, check], start_period: 1h }";
  await shop.deployed(web("web:1", `scale: 2, ${checked}`));
  await shop.deployed(web("sick", `scale: 2, ${checked}`), "--detach");
  await shop.swarm.clock.advance(MINUTE_MS);
  const explained = await shop.output("service explain myshop_web");
  expect(explained).toMatch(/\nmyshop_web.\d has not become ready yet\. Next, only if it does:\n/);
  expect(explained).not.toContain("No further changes expected");
});
