// What a rollback leaves unchanged, in a simulated swarm.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import type { TaskId } from "../../shared/model/ids.js";
import { runAdvice } from "../../test/setup/advice.js";
import { ReleasedProject, web } from "../../test/setup/released-project.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

async function detached(compose: string): Promise<void> {
  await shop.deployed(compose, "--detach");
  await shop.swarm.clock.advance(30_000);
}

const answers = { "Username (shown)": "me", "Password (hidden)": "secret" };
const logIn = (line: string) => shop.swarm.skep(line, { answers });

async function exit(name: string, code: number): Promise<void> {
  for (const id of await shop.taskIds(name)) await shop.swarm.hosts.end(id as TaskId, code);
}

describe("migrations", () => {
  const file = (tag: number, keys = 'image: slow, restart: "no"'): string =>
    `${web(`web:${tag}`)}  migrate: { command: "${tag}", ${keys} }`;

  test.each([true, false])("a slow one does not run again (completed: %s)", async (completes) => {
    for (const tag of [1, 2]) {
      await shop.deployed(file(tag));
      if (completes) await exit("migrate", 0);
    }
    const tasks = await shop.taskIds("migrate");
    const { stderr } = await shop.swarm.skep("rollback -p myshop");
    expect([await shop.image(), await shop.taskIds("migrate")]).toEqual(["web:1", tasks]);
    expect(stderr.includes("myshop_migrate counts as a migration")).toBe(!completes);
  });

  test("a server that counts as one is rolled back as advised", async () => {
    for (const tag of [1, 2]) await shop.deployed(file(tag));
    const { stderr } = await shop.swarm.skep("rollback -p myshop");
    await runAdvice(stderr, "service rollback", (line) => shop.swarm.skep(line));
    expect(await shop.swarm.tasks("myshop_migrate")).toMatchObject([
      { Spec: { ContainerSpec: { Args: ["1"] } } },
    ]);
  });

  test("one that was added is not stopped", async () => {
    for (const compose of [web("web:1"), file(2)]) await shop.deployed(compose);
    expect(await shop.output("rollback -p myshop")).toContain("leave job myshop_migrate");
  });

  test("one that is retried on failure is known by its completion", async () => {
    await detached(file(1, "image: once, restart: on-failure"));
    await detached(file(2, "image: slow, restart: on-failure"));
    expect(await shop.output("rollback -p myshop")).toContain("leave job myshop_migrate");
  });

  test.each(["restart: on-failure", 'restart: "no", ports: ["80:80"]'])(
    "a server with %s that exits with 0 is none",
    async (keys) => {
      for (const image of ["web:1", "once"]) await detached(web(image, keys));
      await shop.output("rollback -p myshop");
      expect(await shop.image()).toBe("web:1");
    },
  );

  test("a release whose server has exited with 0 has not worked", async () => {
    for (const image of ["web:1", "once", "web:3"])
      await detached(web(image, 'restart: on-failure, ports: ["80:80"]'));
    await shop.output("rollback -p myshop");
    expect(await shop.image()).toBe("web:1");
  });

  test.each(["restart: always", "restart: on-failure"])(
    "one that has since got %s is removed",
    async (keys) => {
      await shop.deployed(file(1, "image: once, deploy: { mode: replicated-job }"));
      await shop.deployed(file(2, `image: slow, ${keys}`));
      await shop.output("rollback -p myshop");
      expect(shop.state.serviceByName("myshop_migrate")).toBeUndefined();
    },
  );
});

describe("the present backup policy", () => {
  const DATA = "image: db, volumes: [data:/data]";

  test.each([
    ["across a change of mode", `db: { ${DATA}, deploy: { mode: global } }`],
    ["if an added service has it", `a: { ${DATA}, depends_on: [db] }, db: { ${DATA} }`],
    ["if a renamed service has it, and is removed first", `a: { ${DATA}, ports: ["80:80"] }`],
  ])("stays %s", async (_, services) => {
    for (const former of ["", "x-backup: { keep: 1 }"]) {
      await shop.deployed(
        `services: { db: { ${DATA}, ports: ["80:80"] } }\nvolumes: { data: { ${former} } }`,
      );
      await shop.deployed(
        `services: { ${services} }\nvolumes: { data: { x-backup: { keep: 30 } } }`,
        "--prune",
      );
      await shop.output("rollback -p myshop");
      const { Labels } = (await shop.service("db")).Spec;
      expect(Labels).toMatchObject({ "skep.backup.myshop_data.keep": "30" });
    }
  });

  test.each([
    ["dump: dump hunter2, load: load hunter2", "(dump, load)"],
    ["dump: dump hunter1, load: load hunter1, check: check hunter2", "(check)"],
    ["dump: dump hunter1, load: load hunter1, keep: 30", undefined],
  ])("gets a warning if its commands differ from the release's: %s", async (present, named) => {
    for (const [tag, policy] of ["dump: dump hunter1, load: load hunter1", present].entries())
      await shop.deployed(
        `services: { db: { ${DATA}, command: "${tag}" } }\nvolumes: { data: { x-backup: { ${policy} } } }`,
      );
    for (const command of ["rollback --plan", "rollback"]) {
      const { status, stderr, stdout } = await shop.swarm.skep(`${command} -p myshop`);
      const warning = /"myshop_data" keeps its present backup commands (\(.*?\))/.exec(
        stdout + stderr,
      );
      expect([status, warning?.[1]]).toEqual([0, named]);
      expect(stdout + stderr).not.toContain("hunter");
    }
  });

  test("gets a warning if its archive command differs from the release's", async () => {
    for (const archive of ["former", "present"])
      await shop.deployed(`
services:
  db:
    image: db
    command: ${archive}
    secrets: [key]
    volumes: [data:/data]
    deploy: { replicas: 1, placement: { max_replicas_per_node: 1 } }
secrets: { key: { x-generate: true } }
volumes:
  data:
    x-backup: { replicated: true, dump: a, load: b, archive: ${archive}, archive_secret: key }`);
    const { status, stderr } = await shop.swarm.skep("rollback -p myshop");
    expect(stderr).toContain("keeps its present backup commands (archive)");
    expect(status).toBe(0);
  });

  test("stays with the service to which it has moved", async () => {
    for (const policy of ["service: a, keep: 1", "service: b, keep: 30"])
      await shop.deployed(
        `services: { a: { ${DATA} }, b: { ${DATA} } }\nvolumes: { data: { x-backup: { ${policy} } } }`,
      );
    const before = shop.state.services();
    await shop.output("rollback -p myshop");
    expect(shop.state.services()).toEqual(before);
  });
});

test("no change of mode loses the registry login of a service", async () => {
  const file = (mode: string): string => web("registry.test/web", `deploy: { mode: ${mode} }`);
  const withLogin = (mode: string, auths: object): Promise<unknown> =>
    shop.deploy(file(mode), "--with-registry-auth", {
      env: { DOCKER_CONFIG: "/docker" },
      files: {
        [shop.folder.composeFile]: file(mode),
        "/docker/config.json": JSON.stringify({ auths }),
      },
    });
  const auths = { "registry.test": { auth: btoa("me:secret") } };
  for (const mode of ["replicated", "global"])
    expect(await withLogin(mode, auths)).toMatchObject({ status: 0 });
  const before = shop.state.services();
  const refused = {
    status: 1,
    stderr: expect.stringContaining("its login for registry.test") as unknown,
  };
  const rollback = await shop.swarm.skep("rollback -p myshop");
  expect(rollback).toMatchObject(refused);
  expect(await shop.deploy(file("replicated"))).toMatchObject(refused);
  expect(await withLogin("replicated", {})).toMatchObject(refused);
  expect(shop.state.services()).toEqual(before);
  await runAdvice(rollback.stderr, "registry login", logIn);
  await shop.output("rollback -p myshop 1");
});

test("a service that returns without its registry login gets one as advised", async () => {
  const compose = web("registry.test/web");
  const auths = { "registry.test": { auth: btoa("me:secret") } };
  await shop.deploy(compose, "--with-registry-auth", {
    env: { DOCKER_CONFIG: "/docker" },
    files: { [shop.folder.composeFile]: compose, "/docker/config.json": JSON.stringify({ auths }) },
  });
  await shop.deployed("services: { other: { image: other } }", "--prune");
  const { stderr } = await shop.swarm.skep("rollback -p myshop");
  await runAdvice(stderr, "registry login", logIn, { REGISTRY: "registry.test" });
  expect(shop.state.registryCredential("registry.test")).toBeDefined();
});

describe("tasks that have the content of the release stay", () => {
  const file = (
    image: string,
  ): string => `${web(image, "deploy: { update_config: { order: start-first } }")}
  proxy: { image: proxy, depends_on: { web: { condition: service_started, restart: true } } }`;

  test.each(["web", "proxy"])(
    "of %s, after a restart and an update that replaced none",
    async (name) => {
      await shop.deployed(file("web"));
      const tasks = await shop.taskIds(name);
      await shop.output("service update -d --force myshop_web");
      await shop.deploy(file("missing"), "--rollback");
      expect(await shop.taskIds(name)).toEqual(tasks);
    },
  );
});

test("an unchanged dependency that does not run holds nothing up, and is reported", async () => {
  const file = (
    tag: number,
  ): string => `${web(`web:${tag}`, "depends_on: { db: { condition: service_healthy } }")}
  db: { image: db, deploy: { placement: { constraints: [node.hostname==n2] } } }`;
  await shop.deployed(file(1));
  await shop.deployed(`${file(2)}\n  added: { image: added }`);
  await shop.output("node update --availability drain n2");
  const { status, stderr } = await shop.swarm.skep("rollback -p myshop --timeout 20s");
  expect([await shop.image(), shop.state.serviceByName("myshop_added")]).toEqual([
    "web:1",
    undefined,
  ]);
  expect([status, stderr]).toEqual([1, expect.stringContaining("db: 0 out of 1 tasks")]);
});

test("an unchanged server that has failed for good is started again", async () => {
  for (const tag of [1, 2])
    await shop.deployed(`${web(`web:${tag}`)}  db: { image: db, restart: "no", ports: ["80:80"] }`);
  await exit("db", 1);
  await shop.output("rollback -p myshop");
  expect(await shop.taskIds("db")).toHaveLength(1);
});
