// A password from `.env` is in no output that was not asked for it.
import { afterEach, beforeEach, expect, test } from "vitest";

import { ReleasedProject, web } from "../../test/setup/released-project.js";
import { revealed } from "../../test/setup/revealed.js";
import type { SkepRun } from "../../test/setup/run-skep.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const PASSWORDS = ["first-s3cret", "second-s3cret"];

const COMPOSE = `
services:
  web:
    image: web:\${TAG}
    env_file: .env
    environment: { URL: "postgres://shop:\${PW}@db/shop" }
    entrypoint: [run, "--token=\${PW}"]
    command: serve --password \${PW}
    healthcheck: { test: "check \${PW}" }
    labels: { auth: "\${PW}" }
    logging: { driver: splunk, options: { splunk-token: "\${PW}" } }
    volumes: [share:/share, data:/data]
    x-ready: { cmd: "ready \${PW}" }
    deploy: { labels: { auth: "\${PW}" } }
volumes:
  share: { driver_opts: { type: cifs, device: //nas/share, o: "password=\${PW}" } }
  data: { x-backup: { schedule: "@daily", dump: "dump \${PW}", load: "load \${PW}" } }
`;

function leaks({ stderr, stdout }: SkepRun): string[] {
  return revealed(stdout + stderr, ...PASSWORDS);
}

test("plans, deployments, rollbacks and histories name what changes, and show values on request", async () => {
  shop.folder.write(".env", "PW=first-s3cret\nTAG=1\nOLD=1");
  expect(leaks(await shop.deployed(COMPOSE))).toEqual([]);
  shop.folder.write(".env", "PW=second-s3cret\nTAG=2\nNEW=1");
  const plan = await shop.deployed(COMPOSE, "--plan");
  expect(leaks(plan)).toEqual([]);
  expect(plan.stdout.match(/^ +[-+~] .*/gm)?.join("\n")).toMatchInlineSnapshot(`
    "  ~ command: (hidden)
      ~ deploy.labels.auth: (hidden)
      ~ entrypoint: (hidden)
      + environment.NEW
      - environment.OLD
      ~ environment.PW
      ~ environment.TAG
      ~ environment.URL
      ~ healthcheck.test: (hidden)
      ~ image: web:1 → web:2
      ~ labels.auth: (hidden)
      ~ logging.options.splunk-token: (hidden)
      ~ volumes: myshop_share:/share { driver_opts.device: (hidden), driver_opts.o: (hidden), driver_opts.type: (hidden) }
      ~ volumes.myshop_data.x-backup.dump: (hidden)
      ~ volumes.myshop_data.x-backup.load: (hidden)
      ~ x-ready.cmd: (hidden)"
  `);
  expect(leaks(await shop.deployed(COMPOSE, "--plan --show-values"))).toEqual(PASSWORDS);

  const deployed = await shop.deployed(COMPOSE);
  expect(deployed.stdout).toContain("~ environment.PW\n");
  expect(leaks(deployed)).toEqual([]);
  for (const line of ["rollback -p myshop --plan", "service history myshop_web"]) {
    expect(revealed(await shop.output(line), ...PASSWORDS), line).toEqual([]);
    expect(revealed(await shop.output(`${line} --show-values`), ...PASSWORDS)).toEqual(PASSWORDS);
  }
  for (const line of [
    "rollback -p myshop",
    "history -p myshop --format json",
    "history -p myshop 2",
    "audit",
    "events --since 0 --until 0s",
    "service explain myshop_web",
    "service update --plan --format json --force myshop_web",
  ]) {
    const run = await shop.swarm.skep(line);
    expect([run.status, run.stdout === "", leaks(run)], line).toEqual([0, false, []]);
  }
  expect(leaks(await shop.deployed(COMPOSE, "--show-values"))).toEqual(PASSWORDS);
});

test("neither does a deployment that fails and is rolled back", async () => {
  shop.folder.write(".env", "PW=first-s3cret");
  await shop.deployed(web("web", "env_file: .env"));
  shop.folder.write(".env", "PW=second-s3cret");
  const failed = await shop.deploy(web("crash", "env_file: .env"), "--rollback");
  expect(failed.stderr).toContain("was rolled back to release 1");
  expect(leaks(failed)).toEqual([]);
});

test.each([
  ['command: "serve ${PW}"', "it's", 'not the value of "serve ${PW}"'],
  ['environment: "A=${PW}"', "", 'not the value of "A=${PW}"'],
  ['environment: ["=${PW}"]', "", "it has no name"],
  ["env_file: .env", String.raw`{{secret \"none\"}}`, "variable PW: the service has no secret"],
  ['x-ready: { path: "/up?key=${PW}" }', " ", "must be a path"],
])("the error for %s does not quote the value", async (keys, ending, message) => {
  shop.folder.write(".env", `PW="first-s3cret${ending}"`);
  const run = await shop.deploy(web("web", keys));
  expect(leaks(run)).toEqual([]);
  expect(run.stderr).toContain(message);
});
