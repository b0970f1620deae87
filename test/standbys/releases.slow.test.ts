// What deployments and rollbacks say about conversions, and about snapshots that the volumes have left behind.
import { expect, test } from "vitest";

import { MINUTE_MS } from "../../shared/core/time.js";
import { DataProject } from "../backups/data-project.js";
import { runAdvice } from "../setup/advice.js";

function file(image: string): string {
  return `x-standby: true
services:
  db: { image: "${image}", volumes: [data:/data, logs:/logs] }
volumes: { data: {}, logs: {} }`;
}

test("a short conversion is one line of a log", async () => {
  const { ports, shop } = await DataProject.start();
  await shop.output("node update --availability pause manager1");
  await shop.deployed(file("db").replace("true", "false"));
  const { clock } = shop.swarm;
  ports.during("first pass myshop_data", () => new Promise<void>((end) => clock.after(5_000, end)));
  const { stdout } = await shop.deployed(file("db"));
  expect(stdout.match(/^waiting: converting.*/gm)).toEqual([
    "waiting: converting myshop_data for its standby",
  ]);
});

test("a rollback names the snapshot on the former host, and its advice restores it", async () => {
  const project = await DataProject.start();
  const { shop } = project;
  const { swarm } = shop;
  await shop.output("node update --availability pause manager1");
  await shop.output("node update --availability pause n2");
  for (const image of ["db:1", "db:2"]) {
    await shop.deployed(file(image));
    await swarm.clock.advance(10 * MINUTE_MS);
    project.write(`rows of ${image}`);
  }
  // These nodes send no rounds, so the moves need --stop, and copy the files.
  const Replications = { myshop_data: { Error: "no rounds" } };
  await swarm.report("n1", { Replications });
  await shop.output("node update --availability active n2");
  await shop.output("volume move --stop --to n2 myshop_data");

  const rollback = "rollback -p myshop --restore-data";
  await swarm.report("n1", {}, "down");
  expect((await swarm.skep(rollback)).stderr).toContain("wait until n1 is back");
  await swarm.report("n1", {}, "ready");
  const { stderr } = await swarm.skep(rollback);
  expect(stderr).toMatch(/snapshot before release 2 is in myshop_data\.kept-\w+ on n1, /);
  await swarm.report("n2", { Replications });
  await runAdvice(stderr, "volume move", (line) => swarm.skep(`${line} --stop`));
  await shop.output(rollback);
  expect(project.disks).toContain("n1 data=rows of db:1");
  expect(await shop.output("volume ls")).toMatch(
    /^myshop_data .* current +restored from the snapshot before release 2, taken /m,
  );
});

test("a task on a lost host does not delay a later release", async () => {
  const project = await DataProject.start();
  const { shop } = project;
  const { swarm } = shop;
  const withWeb = (image: string) =>
    file("db").replace(
      "services:",
      `services:\n  web: { image: "${image}", ports: [{ target: 80, published: 80, mode: host }], deploy: { placement: { constraints: [node.role==worker] }, update_config: { order: stop-first } } }`,
    );
  await shop.output("node update --availability pause manager1");
  await shop.output("node update --availability pause n2");
  await shop.deployed(file("db"));
  await shop.output("node update --availability active n2");
  await shop.output("node update --availability pause n1");
  await shop.deployed(withWeb("web:1"));
  await shop.output("node update --availability active n1");
  await swarm.report("n2", {}, "down");
  await swarm.clock.advance(10 * MINUTE_MS);
  expect(await shop.output("service ps myshop_web")).toMatch(/ n2 +Shutdown +Lost/);
  project.takeEvents();
  await shop.deployed(withWeb("web:2"));
  expect(project.takeEvents()).toEqual(["end web:1 on n1", "snapshot on n1", "start web:2 on n1"]);
});
