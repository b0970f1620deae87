// `skep deploy || skep rollback` takes back only a release that this deployment has left in failure.
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { HOUR_MS, MINUTE_MS } from "../../shared/core/time.js";
import { runAdvice } from "../../test/setup/advice.js";
import { ReleasedProject, web } from "../../test/setup/released-project.js";
import { runSkep, type SkepRun } from "../../test/setup/run-skep.js";
import { storeContext } from "../daemon/contexts.js";

let shop: ReleasedProject;
let env: Record<string, string>;
let accountHome: (() => string) | undefined;
beforeEach(async () => {
  accountHome = undefined;
  shop = await ReleasedProject.start();
  env = { HOME: join(shop.folder.path, "home") };
  for (const tag of [1, 2]) await shop.deployed(web(`web:${tag}`));
});
afterEach(() => shop[Symbol.asyncDispose]());

const UNREACHABLE = "-H unix:///nonexistent/skep.sock";

function skep(line: string, interrupted = new AbortController().signal): Promise<SkepRun> {
  const { api, clock } = shop.swarm;
  const { composeFile, files } = shop.folder;
  const words = line.split(" ").map((word) => (word === "FILE" ? composeFile : word));
  return runSkep(words, {
    socketPath: api.socketPath,
    clock,
    files,
    env,
    interrupted,
    accountHome,
  });
}

async function expectRefusal(image: string): Promise<string> {
  const { status, stderr } = await skep("rollback -p myshop");
  expect(await shop.image()).toBe(image);
  expect([status, stderr]).toEqual([1, expect.stringContaining("nothing was rolled back")]);
  return stderr;
}

async function expectRollback(): Promise<void> {
  expect(await skep("rollback -p myshop")).toMatchObject({ status: 0 });
  expect(await shop.image()).toBe("web:1");
}

test.each([
  `${UNREACHABLE} deploy -c FILE`,
  `${UNREACHABLE} stack deploy -c FILE myshop`,
  `${UNREACHABLE} deploy -c FILE mistyped`,
  "--context mistyped deploy -c FILE",
  "--mistyped deploy -c FILE",
  "deploy --mistyped -c FILE",
  "deploy -f FILE",
  "deploy --project myshop",
  "stack up --mistyped myshop",
  "--contxt production deploy -c FILE",
  "-H mistyped://host deploy -c FILE",
  "deploy -c FILE one two",
  "deploy -c FILE -p one two",
  "deploy -c /missing.yaml",
  "stack deploy -c /missing.yaml myshop",
])("after `skep %s`, a rollback needs a number", async (line) => {
  expect((await skep(line)).status).not.toBe(0);
  await runAdvice(await expectRefusal("web:2"), "rollback -p myshop 1", skep);
  expect(await shop.image()).toBe("web:1");
});

test.each([
  "service logs --mistyped deploy",
  "deploy --mistyped -p blog",
  "stack deploy --mistyped blog",
  "deploy --watch --detach -c - -p blog",
  "deploy --plan --mistyped -c FILE",
])("after `skep %s`, a rollback of myshop needs no number", async (line) => {
  expect((await skep(line)).status).not.toBe(0);
  await expectRollback();
});

describe("with the same stack in another cluster,", () => {
  let staging: ReleasedProject;
  beforeEach(async () => {
    staging = await ReleasedProject.start();
  });
  afterEach(() => staging[Symbol.asyncDispose]());

  test.each([
    ["a failed release", web("crash")],
    ["a wrong file", "services: ["],
  ])("%s there does not hold up a rollback here", async (_, compose) => {
    expect((await staging.deploy(compose, "-p myshop", { env })).status).toBe(1);
    await expectRollback();
  });

  test("an unreachable context of that cluster does not hold up a rollback here", async () => {
    await storeContext(env, "staging", { name: "staging", clusterId: "other", hosts: [] });
    expect((await skep("--context staging deploy -c FILE")).status).toBe(1);
    await expectRollback();
  });

  test("a success there does not make up for a failure here", async () => {
    await skep(`${UNREACHABLE} deploy -c FILE`);
    expect(await staging.deploy(web("web:3"), "", { env })).toMatchObject({ status: 0 });
    await expectRefusal("web:2");
  });
});

test("an interrupted command has changed nothing", async () => {
  const interrupted = AbortSignal.abort(new Error("interrupted"));
  expect((await skep(`${UNREACHABLE} deploy -c FILE`, interrupted)).status).not.toBe(0);
  await expectRefusal("web:2");
});

test("a command that gave up waiting does not take back the other's release", async () => {
  await shop.deployWhile(web("web:3"), "", async () => {
    const { stderr } = await shop.deploy(web("web:4"), "--timeout 1ms", { env });
    expect(stderr).toContain("is still running");
  });
  await expectRefusal("web:3");
});

test("a release that follows the undo of one's own stays", async () => {
  await shop.deploy(web("crash"), "", { env });
  expect((await skep("rollback -p myshop")).stdout).toContain("Release 3 has already been undone");
  await shop.deployed(web("web:3"));
  await expectRefusal("web:3");
});

test("a release that has failed is taken back, also after an earlier attempt", async () => {
  await skep(`${UNREACHABLE} deploy -c FILE`);
  await shop.deploy(web("crash"), "--rollback=false", { env });
  expect(await skep("rollback -p myshop")).toMatchObject({ status: 0 });
  expect(await shop.image()).toBe("web:2");
});

test.each<[string, string, () => Promise<unknown>]>([
  ["a minute later", "-c FILE", () => shop.swarm.clock.advance(MINUTE_MS)],
  ["after a success", "-c FILE", () => shop.deploy(web("web:2"), "", { env })],
  ["of another stack", "-c /missing.yaml -p blog", () => Promise.resolve()],
  ["after a plan", "-c FILE --plan", () => Promise.resolve()],
])("a rollback %s needs no number", async (_, flags, meanwhile) => {
  await skep(`${UNREACHABLE} deploy ${flags}`);
  await meanwhile();
  await expectRollback();
});

test("a rollback on another machine says which release it takes back, and how old that is", async () => {
  await shop.swarm.clock.advance(3 * HOUR_MS);
  await skep(`${UNREACHABLE} deploy -c FILE`);
  expect(await shop.output("rollback -p myshop")).toContain(
    "This takes back release 2 (succeeded), which began 3 hours ago.\n",
  );
});

test("a rollback to the number that a pipeline has noted before is safe on any machine", async () => {
  const [noted] = (await shop.output("history -p myshop --format {{.Number}}")).split("\n");
  await skep(`${UNREACHABLE} deploy -c FILE`);
  expect(await shop.output(`rollback -p myshop ${noted}`)).toContain(
    "myshop is still at release 2",
  );
  expect(await shop.image()).toBe("web:2");
});

test("a command that never ends, as after SIGKILL, counts from the first rollback on", async () => {
  const { clock } = shop.swarm;
  // The command is suspended in this process, whose own pid counts as ended.
  await Promise.all([
    clock.duringNextSleep(async () => {
      await clock.advance(5 * MINUTE_MS);
      await expectRefusal("web:3");
      await clock.advance(MINUTE_MS);
      expect(await skep("rollback -p myshop")).toMatchObject({ status: 0 });
    }),
    shop.deploy(web("web:3"), "", { env }),
  ]);
});

test("without HOME, the failure is stored in the home of the user's account", async () => {
  const home = env["HOME"] ?? "";
  [env, accountHome] = [{}, () => home];
  await skep(`${UNREACHABLE} deploy -c FILE`);
  await expectRefusal("web:2");
});

test("a user without a home is warned of the rollback", async () => {
  env = {};
  accountHome = () => {
    throw new Error("no such account");
  };
  const { stderr } = await skep(`${UNREACHABLE} deploy -c FILE`);
  expect(stderr).toMatch(/WARNING: a `skep rollback`.*set HOME or XDG_STATE_HOME/);
});

test("a failure that cannot be stored warns of the rollback", async () => {
  env = { HOME: shop.folder.composeFile };
  expect((await skep(`${UNREACHABLE} deploy -c FILE`)).stderr).toMatch(
    /WARNING: a `skep rollback` would take back the present release.*ENOTDIR/,
  );
});
