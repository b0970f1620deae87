// What deployments leave in `skep history`, also if they meet each other or lose their clients.
import { afterEach, beforeEach, expect, test } from "vitest";

import { DEPLOYMENT_LEASE } from "../../shared/model/lease.js";
import { runAdvice } from "../../test/setup/advice.js";
import { ReleasedProject, web } from "../../test/setup/released-project.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const AFTER_DB = `${web("web:1", "depends_on: [db]")}  db: { image: db }`;

const records = () =>
  shop.state
    .records()
    .filter(({ kind }) => kind !== "operation")
    .map(({ uid }) => uid);

test("a release says who deployed what, and how the file was read", async () => {
  shop.folder.write("app.conf", "one");
  await shop.deployed(web("web:1", "volumes: ['./app.conf:/a:ro']"), "--profile tools");
  const page = await shop.output("history -p myshop 1");
  expect(page).toMatch(/^By: +local \(.+@.+\), admin, from /m);
  expect(page).toMatch(/^Read as: +skep deploy -c compose.yaml --profile tools$/m);
  expect(page).toMatch(/^myshop_web +1 +web:1\n\nFILE.*\napp.conf +config +\w{25}$/m);
  expect(JSON.parse(await shop.output("history -p myshop --format json"))).toMatchObject({
    Outcome: "succeeded",
    Services: [{ Name: "myshop_web", Revision: 1 }],
  });
  expect(await shop.output("events --since 1 --until 0s --filter type=release")).toMatch(
    /^\S+ release succeeded \w+ \(by=local, name=myshop, number=1\)\n$/,
  );
});

test("the same content, a plan and a refused deployment store nothing", async () => {
  await shop.deployed(web("web:1"));
  const before = records();
  for (const flags of ["", "--detach"])
    expect((await shop.deployed(web("web:1"), flags)).stdout).toContain("still at release 1\n");
  await shop.deployed(web("web:2"), "--plan");
  const refused = `${web("web:2", "secrets: [key]")}secrets: { key: { external: true } }`;
  expect((await shop.deploy(refused, "--rollback")).status).toBe(1);
  expect(records()).toEqual(before);
});

test.each([
  ["history -p other", "stack other has no releases"],
  ["history -p myshop 2", "stack myshop has no release 2"],
  ["rollback -p myshop 2", "stack myshop has no release 2"],
  ["rollback web", '"web" is not the number of a release'],
])("`%s` says what is wrong", async (line, message) => {
  await shop.deployed(web("web"), "--detach");
  const { status, stderr } = await shop.swarm.skep(line);
  expect([status, stderr]).toEqual([1, expect.stringContaining(message)]);
});

test("a long deployment keeps its lease", async () => {
  const check = "healthcheck: { test: [CMD, check], interval: 10s, start_period: 1h }";
  await shop.deploy(web("sick", check), `--timeout ${1.5 * DEPLOYMENT_LEASE.durationMs}ms`);
  expect(await shop.history()).toEqual(["1 failed +web"]);
});

test("a second deployment waits for the first, which ends without its client", async () => {
  const second = async (): Promise<void> => {
    expect(await shop.history()).toEqual(["1 running"]);
    expect((await shop.swarm.skep("rollback -p myshop 99")).stderr).toMatch(/^.*no release 99/);
    expect((await shop.deploy(web("web:2"), "--timeout 1s")).stderr).toContain("is still running");
    const { stderr } = await shop.deployed("services: { db: { image: db:2 } }");
    expect(stderr).toMatch(/^Waiting for the deployment of myshop that local/);
  };
  const { status, stdout } = await shop.deployWhile(AFTER_DB, "", second);
  expect([status, stdout]).toEqual([0, expect.stringContaining("at release 1\n")]);
  expect(await shop.history()).toEqual(["1 succeeded +db, +web", "2 succeeded db"]);
});

test("Ctrl-C frees the stack at once, and says how to undo the deployment", async () => {
  await shop.deployed(web("web:1"));
  const run = await shop.deployInterrupted(web("web"));
  expect([run.status, (await shop.history()).at(-1)]).toEqual([130, "2 interrupted web"]);
  expect(run.stderr).toMatch(
    /was interrupted.*\nTo finish it, run the same command again.\nTo undo it, run: skep rollback -p myshop 1\n/,
  );
  await runAdvice(run.stderr, "rollback", (line) => shop.swarm.skep(line));
  expect(await shop.image()).toBe("web:1");
});

test("a quiet deployment says that an update holds at its canaries", async () => {
  await shop.deployed(web("web:1"));
  const run = await shop.deployed(web("web:2", "deploy: { labels: { skep.canary: '1' } }"), "-q");
  await runAdvice(run.stderr, "service promote", (line) => shop.swarm.skep(line));
  expect((await shop.service("web")).UpdateStatus?.State).toBe("completed");
});

test("a Compose file that cannot be read gets a hint at -p", async () => {
  const { composeFile, files } = shop.folder;
  shop.folder.write("compose.yaml", "services: [");
  const { stderr } = await shop.swarm.skep("rollback", {
    files,
    env: { COMPOSE_FILE: composeFile },
  });
  expect(stderr).toMatch(/compose.yaml:1: .*name the stack with -p/s);
});

test("`stack rm` removes the history, and ends a running deployment", async () => {
  await shop.deployed(web("web"));
  const run = await shop.deployWhile(AFTER_DB, "", () => shop.output("stack rm myshop"));
  expect(run.stderr).toBe("stack myshop was removed during its deployment\n");
  expect([run.status, shop.state.services(), records()]).toEqual([1, [], []]);
});

test("with a manager of an earlier release, a deployment changes nothing and names it", async () => {
  await shop.swarm.report("manager1", { Release: { Version: "0.4.0", StateFormat: 9 } });
  const { managerId: nodeId, store } = shop.swarm.api;
  const manager = { memberId: "1.0", address: "" };
  await store.update((tx) => tx.apply({ kind: "set-manager", nodeId, manager }));
  expect((await shop.deploy(web("web"))).stderr).toMatch(/update manager1 .*0.4.0.* first/);
  expect(shop.state.services()).toEqual([]);
  await shop.output("stack rm myshop");
});

test("`stack rm --detach=false` waits until the tasks have stopped", async () => {
  await shop.deployed(web("web"));
  await shop.output("stack rm --detach=false myshop");
  expect(shop.state.tasks().map(({ status }) => status.state)).not.toContain("running");
});
