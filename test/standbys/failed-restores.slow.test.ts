// What a rollback with `--restore-data` advises when it fails, or when it is repeated.
import { beforeEach, expect, test } from "vitest";

import { openProblems } from "../../manager/monitoring/problems/core/read-problems.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import { DataProject } from "../backups/data-project.js";
import { runAdvice } from "../setup/advice.js";

const RESTORE = "rollback --restore-data -p myshop 1";
const ROLLBACK = "rollback -p myshop 1";

let project: DataProject;
beforeEach(async () => {
  project = await DataProject.start();
});

function on(host: string): string {
  return `deploy: { placement: { constraints: [node.hostname==${host}] } }`;
}

async function deployTwoVersions(sourceOfWeb = "/srv/web"): Promise<void> {
  for (const version of [1, 2]) {
    await project.shop.deployed(`x-standby: true
services:
  db: { image: "db:${version}", volumes: [data:/data], ${on("n1")} }
  migrate: { image: once, command: ["${version}"], restart: "no", depends_on: [db], ${on("n1")} }
  web: { image: "web:${version}", volumes: ["${sourceOfWeb}:/data"], depends_on: [db], ${on("n2")} }
volumes: { data: {}, uploads: {} }`);
    await project.shop.swarm.clock.advance(10 * MINUTE_MS);
    project.write(`rows of ${version}`);
  }
}

/** The host of `web` is down from the start of the former database until the rollback has failed. */
async function restoreAndLoseHost(): Promise<string> {
  const { swarm } = project.shop;
  project.onStart.set("db:1", () => queueMicrotask(() => void swarm.report("n2", {}, "down")));
  const { stderr } = await swarm.skep(`${RESTORE} --timeout 20s`);
  project.onStart.clear();
  await swarm.report("n2", {}, "ready");
  return stderr;
}

async function remedy(): Promise<string | undefined> {
  const { state, swarm } = project.shop;
  swarm.keepProblems();
  await swarm.clock.advance(MINUTE_MS);
  const problems = openProblems(state, swarm.clock.wallMs());
  return problems.find(({ Kind }) => Kind === "release.unfinished")?.Remedy;
}

test("once the data has returned, only the rest of the rollback is advised", async () => {
  await deployTwoVersions();
  const stderr = await restoreAndLoseHost();
  expect(stderr).toContain("The data of myshop_data has returned to the snapshot");
  expect(stderr).toContain(`To try it again, run: skep ${ROLLBACK}`);
  // Release 2 would start on data that is not migrated.
  expect(stderr).not.toContain("rollback -p myshop 2");
  expect(await remedy()).toContain(`skep ${ROLLBACK}`);

  const repeated = await project.shop.swarm.skep(ROLLBACK);
  expect(repeated.stdout + repeated.stderr).not.toContain("migration is not undone");
  expect([repeated.status, await remedy()]).toEqual([0, undefined]);
  expect(project.disks).toContain("n1 data=rows of 1");
});

test("a further failure does not advise the release whose migration was taken back", async () => {
  await deployTwoVersions();
  await restoreAndLoseHost();
  const { swarm } = project.shop;
  await project.shop.output("service update -d --image web:3 myshop_web");
  await swarm.report("n2", {}, "down");
  const { stderr } = await swarm.skep(`${ROLLBACK} --timeout 20s`);
  expect(stderr).toMatch(new RegExp(`To try it again, run: skep ${ROLLBACK}\n$`));
});

test("a former version that crashes on the newer data gets the advice to restore it", async () => {
  await deployTwoVersions();
  const { ports, shop } = project;
  ports.refuse("hold", "the node refuses");
  project.onStart.set("db:1", () => {
    const { id } = shop.state.serviceByName("myshop_db")!;
    for (const task of shop.state.tasksOfService(id))
      if (task.status.state === "running")
        queueMicrotask(() => void shop.swarm.hosts.end(task.id, 1));
  });
  expect((await shop.swarm.skep(RESTORE)).stderr).toContain("exit code 1");
  expect(await remedy()).toContain(`skep ${RESTORE}`);
});

test("until the data has returned, a problem advises the restore", async () => {
  await deployTwoVersions();
  project.ports.refuse("hold", "the node refuses");
  expect(await restoreAndLoseHost()).toContain(`To try it again, run: skep ${RESTORE}`);
  expect(await remedy()).toContain(`skep ${RESTORE}`);

  project.ports.refuse("hold", "the node refuses again");
  expect((await project.shop.swarm.skep(RESTORE)).status).toBe(1);
  expect(await remedy()).toMatch(new RegExp(`the node refuses again.*skep ${RESTORE}`));

  await project.shop.output(RESTORE);
  expect(project.disks).toContain("n1 data=rows of 1");
  expect(await remedy()).toBeUndefined();
});

test("if a part of the data has returned, the advice restores the rest", async () => {
  await deployTwoVersions("uploads");
  const { ports, shop } = project;
  ports.refuse("hold myshop_uploads", "the node refuses");
  const { stderr } = await shop.swarm.skep(RESTORE);
  expect(stderr).toContain("Only myshop_data has returned to it");
  expect(stderr).toContain(`After that, finish the rollback with: skep ${ROLLBACK}`);

  const advice = (await remedy()) ?? "";
  for (const command of ["volume revert", "rollback"])
    await runAdvice(advice, command, (line) => shop.swarm.skep(line));
  expect(project.disks).toContain("n1 data=rows of 1");
  expect(project.disks).toContain("n2 uploads=rows of 1");
  expect(await remedy()).toBeUndefined();
});

test("a second restore says that the data has already returned", async () => {
  await deployTwoVersions();
  await project.shop.output(RESTORE);
  const { status, stderr } = await project.shop.swarm.skep(RESTORE);
  expect(stderr).toMatch(/changed nothing: release 3 has already restored that snapshot\n$/);
  expect(status).toBe(1);
});
