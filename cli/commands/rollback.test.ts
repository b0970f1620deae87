// `skep rollback` and `skep deploy --rollback` in a simulated swarm.
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { comparableSpec } from "../../shared/model/comparable-spec.js";
import { ReleasedProject, web } from "../../test/setup/released-project.js";

let shop: ReleasedProject;
beforeEach(async () => {
  shop = await ReleasedProject.start();
});
afterEach(() => shop[Symbol.asyncDispose]());

const specsOf = (...names: string[]): Promise<unknown[]> =>
  Promise.all(names.map(async (name) => comparableSpec((await shop.service(name)).Spec)));

const withSecret = (content: string): string =>
  `${web("web", "secrets: [key]")}secrets: { key: { content: ${content} } }`;

test("one command undoes a release that changes, adds and prunes services, and breaks one", async () => {
  shop.folder.write("app.conf", "one");
  await shop.deployed(`
services:
  db: { image: warms-up-20s, healthcheck: { test: [CMD, check], interval: 1s, start_period: 1h } }
  migrate: { image: once, depends_on: { db: { condition: service_healthy } } }
  api:
    image: api:1
    secrets: [key]
    volumes: ["./app.conf:/app.conf:ro"]
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy: { labels: { a: one }, replicas: 2 }
  old: { image: old, volumes: ["./app.conf:/app.conf:ro"] }
secrets: { key: { content: first } }`);
  const before = await specsOf("db", "api", "old");
  shop.folder.write("app.conf", "two");
  const broken = `
services:
  db: { image: db:2 }
  migrate: { image: once, command: second }
  api:
    image: crash
    secrets: [key]
    volumes: ["./app.conf:/app.conf:ro"]
    depends_on: { migrate: { condition: service_completed_successfully } }
  cache: { image: cache }
secrets: { key: { content: second } }`;
  const failed = await shop.deploy(broken, "--prune --rollback=false");
  expect(failed.status).toBe(1);
  expect(failed.stderr).toContain("To undo it, run: skep rollback -p myshop 1\n");
  const migration = await shop.service("migrate");
  const { changeCount } = shop.swarm.api;
  expect(await shop.output("rollback -p myshop --plan")).toMatchInlineSnapshot(`
    "Plan: return myshop to release 1 (succeeded, 2026-01-01T00:00:00.000Z)
      restore config app.conf
      restore secret myshop_key
      update service myshop_db
        + healthcheck.interval: 1s
        + healthcheck.start_period: 1h
        + healthcheck.test: (hidden)
        ~ image: db:2 → warms-up-20s:latest
      create service myshop_old
      update service myshop_api
        + deploy.labels.a: (hidden)
        ~ file /app.conf
        ~ file key
        ~ image: crash:latest → api:1
      remove service myshop_cache
      leave job myshop_migrate as it is
    This takes back release 2 (failed), which began 10 seconds ago.
    myshop_db will be interrupted: its only task stops before the new one starts; update_config.order: start-first avoids that
    The migration is not undone: what migrate has changed in the data stays.
    "
  `);
  expect(shop.swarm.api.changeCount).toBe(changeCount);

  const { stdout: output } = await shop.swarm.skep("rollback -p myshop", { columns: 200 });
  expect(output).toContain("api: waits for db (healthy)\n");
  const { Log } = shop.state
    .records()
    .filter((record) => record.kind === "operation")
    .find(({ facts }) => facts.operation.Kind === "rollback")!.facts.operation;
  expect(Log.at(-1)).toEqual({ Text: "Removing service myshop_cache" });
  expect(await specsOf("db", "api", "old")).toEqual(before);
  expect(await shop.service("migrate")).toEqual(migration);
  expect(shop.state.secretByName("myshop_key")?.data).toBe(btoa("first"));
  expect(await shop.history()).toEqual([
    "1 succeeded +api, +db, +migrate, +old",
    "2 failed api, +cache, db, migrate, -old",
    "3 succeeded rollback to 1; migration stays (migrate)",
  ]);
  expect(await shop.output("rollback -p myshop 1")).toContain("myshop is still at release 3\n");
});

describe("`deploy --rollback`", () => {
  test("keeps the tasks that the failed update has left, and still fails", async () => {
    const file = (image: string): string =>
      `${web(image, "secrets: [key], deploy: { update_config: { order: start-first } }")}secrets: { key: { content: ${image} } }`;
    await shop.deployed(file("web"));
    await shop.output("service update --force myshop_web");
    const tasks = await shop.taskIds("web");
    const { status, stderr } = await shop.deploy(file("missing"), "--rollback");
    expect(stderr).toMatch(/web: service update paused.*was rolled back to release 1.\n/s);
    expect([status, await shop.taskIds("web")]).toEqual([1, tasks]);
    expect((await shop.deployed(file("web"))).stdout).toContain("Plan: nothing has changed");
  });

  test("leaves a first deployment for its user to look at", async () => {
    const { stderr } = await shop.deploy(web("crash"), "--rollback");
    expect(stderr).toContain("nothing was undone");
    expect(await shop.history()).toEqual(["1 failed +web"]);
  });

  test("returns to a stack from before releases", async () => {
    await shop.output(
      "service create --no-resolve-image --name myshop_web --label com.docker.stack.namespace=myshop web:0",
    );
    await shop.deploy(web("crash"), "--rollback");
    expect([await shop.image(), (await shop.history())[0]]).toEqual(["web:0", "1 found +web"]);
  });

  test("undoes a route that does not answer", async () => {
    await shop.deployed(web("web"));
    const before = await specsOf("web");
    const { stderr } = await shop.deploy(web("web", "x-route: shop.test:80"), "--rollback");
    expect(stderr).toMatch(/no router is ready.*was rolled back to release 1/s);
    expect(await specsOf("web")).toEqual(before);
  });

  test("cannot detach", async () => {
    expect((await shop.deploy(web("web"), "--rollback -d")).stderr).toContain("with --detach");
  });
});

describe("without a number", () => {
  beforeEach(async () => {
    for (const tag of [1, 2]) await shop.deployed(web(`web:${tag}`));
  });

  async function rolledBack(): Promise<string | undefined> {
    await shop.output("rollback -p myshop");
    return await shop.image();
  }

  test("goes further back each time, and keeps a size that was set by hand", async () => {
    await shop.deployed(web("web:3"));
    await shop.output("service scale myshop_web=3");
    expect([await rolledBack(), await rolledBack()]).toEqual(["web:2", "web:1"]);
    expect(await shop.taskIds("web")).toHaveLength(3);
    expect((await shop.swarm.skep("rollback -p myshop")).stderr).toContain("no earlier release");
  });

  test("undoes a size that a file has set", async () => {
    await shop.deployed(web("web:2", "deploy: { replicas: 0 }"));
    expect([await rolledBack(), (await shop.taskIds("web")).length]).toEqual(["web:2", 1]);
  });

  test("goes no further than a service that has rolled back by itself", async () => {
    await shop.deploy(
      web("crash", "deploy: { update_config: { failure_action: rollback } }"),
      "--rollback=false",
    );
    expect(await rolledBack()).toBe("web:2");
  });

  test("takes over from a service that is still rolling back by itself", async () => {
    await shop.deployed(
      web("crash", "deploy: { update_config: { failure_action: rollback } }"),
      "--detach",
    );
    await shop.swarm.clock.advance(3000);
    expect((await shop.service("web")).UpdateStatus?.State).toBe("rollback_started");
    expect(await rolledBack()).toBe("web:2");
  });

  test("undoes a change by hand, which stays in the history", async () => {
    await shop.output("service update --no-resolve-image --image web:fix myshop_web");
    expect([await rolledBack(), await rolledBack()]).toEqual(["web:2", "web:1"]);
    await shop.output("rollback -p myshop 3");
    expect(await shop.image()).toBe("web:fix");
  });

  test("returns to a detached deployment only if it ran", async () => {
    for (const image of ["web:3", "missing", "web:5"]) {
      await shop.deployed(web(image), "--detach");
      await shop.swarm.clock.advance(30_000);
    }
    expect(await rolledBack()).toBe("web:3");
  });

  test("ends canaries, and starts none for a release whose canaries were promoted", async () => {
    const canary = (image: string): string =>
      web(image, "deploy: { labels: { skep.canary: '1' } }");
    const tasks = await shop.taskIds("web");
    await shop.deployed(canary("web:3"));
    expect((await shop.history()).at(-1)).toBe("3 canaries web");
    expect([await rolledBack(), await shop.taskIds("web")]).toEqual(["web:2", tasks]);
    for (const image of ["web:4", "web:5"]) {
      await shop.deployed(canary(image));
      await shop.output("service promote myshop_web");
      await shop.swarm.clock.advance(30_000);
    }
    expect([await rolledBack(), (await shop.taskIds("web")).length]).toEqual(["web:4", 1]);
  });
});

const PORT = "ports: ['8080:80']";

test.each([
  [
    "a port of an added service",
    `a: { image: a, ${PORT} }`,
    `a: { image: a }, b: { image: b, ${PORT} }`,
  ],
  [
    "a port of a later service",
    `a: { image: a, ${PORT} }, b: { image: b }`,
    `a: { image: a }, b: { image: b, ${PORT} }`,
  ],
  ["another mode", "a: { image: a }", "a: { image: a, deploy: { mode: global } }"],
  [
    "a server that exits with 0",
    "a: { image: a, restart: on-failure }",
    "a: { image: once, restart: on-failure }",
  ],
])("takes back %s", async (_, first, second) => {
  await shop.deployed(`services: { ${first} }`);
  const before = await specsOf("a");
  await shop.deployed(`services: { ${second} }`, "--detach");
  await shop.swarm.clock.advance(30_000);
  await shop.output("rollback -p myshop");
  expect(await specsOf("a")).toEqual(before);
});

test("restarts a service that follows another, but not one that has run once", async () => {
  const file = (tag: number): string => `
services:
  db: { image: "db:${tag}" }
  web: { image: web, depends_on: { db: { condition: service_started, restart: true } } }
  seed: { image: once, restart: "no", command: "${tag}" }`;
  for (const tag of [1, 2]) await shop.deployed(file(tag));
  const [ofWeb, ofSeed] = [await shop.taskIds("web"), await shop.taskIds("seed")];
  expect(await shop.output("rollback -p myshop")).toContain("leave job myshop_seed as it is");
  expect(await shop.taskIds("web")).not.toEqual(ofWeb);
  expect(await shop.taskIds("seed")).toEqual(ofSeed);
});

test("keeps the rotation of an external secret, and the retention of backups", async () => {
  const file = (
    tag: number,
  ): string => `${web(`web:${tag}`, "secrets: [key], volumes: [data:/data]")}
secrets: { key: { external: true } }
volumes: { data: { x-backup: { keep: ${tag} } } }`;
  await shop.swarm.skep("secret create key -", { input: "leaked" });
  for (const tag of [1, 30]) await shop.deployed(file(tag));
  expect((await shop.swarm.skep("secret rotate key -", { input: "new" })).status).toBe(0);
  await shop.output("rollback -p myshop");
  expect((await shop.service("web")).Spec).toMatchObject({
    Labels: { "skep.backup.myshop_data.keep": "30" },
    TaskTemplate: {
      ContainerSpec: {
        Image: "web:1",
        Secrets: [{ SecretID: shop.state.secretByName("key")?.id }],
      },
    },
  });
});

test.each([
  ["generated", "x-generate: true"],
  ["given", "content: 'off'"],
  ["file's", "file: ./key"],
])("keeps the settings of an archive that was turned on later, in a %s secret", async (_, key) => {
  const file = (tag: number): string =>
    `${web(`web:${tag}`, "secrets: [key], volumes: [data:/data], deploy: { replicas: 1, placement: { max_replicas_per_node: 1 } }")}
secrets: { key: { ${key} } }
volumes: { data: { x-backup: { replicated: true, dump: a, load: b, archive: c, archive_secret: key } } }`;
  shop.folder.write("key", "off");
  for (const tag of [1, 2]) await shop.deployed(file(tag));
  expect((await shop.swarm.skep("secret rotate myshop_key -", { input: "on" })).status).toBe(0);
  await shop.output("rollback -p myshop 1");
  const { data, id } = shop.state.secretByName("myshop_key")!;
  expect(data).toBe(btoa("on"));
  expect((await shop.service("web")).Spec).toMatchObject({
    TaskTemplate: { ContainerSpec: { Image: "web:1", Secrets: [{ SecretID: id }] } },
  });
});

test("keeps the settings of an archive, also if the release has that secret as an ordinary one", async () => {
  const file = (tag: number, archive: string): string =>
    `${web(`web:${tag}`, "secrets: [key], volumes: [data:/data], deploy: { replicas: 1, placement: { max_replicas_per_node: 1 } }")}
secrets: { key: { content: 'off' } }
volumes: { data: { x-backup: { replicated: true, dump: a, load: b, ${archive} } } }`;
  await shop.deployed(file(1, ""));
  await shop.deployed(file(2, "archive: c, archive_secret: key"));
  expect((await shop.swarm.skep("secret rotate myshop_key -", { input: "on" })).status).toBe(0);
  await shop.output("rollback -p myshop 1");
  const { data, id } = shop.state.secretByName("myshop_key")!;
  expect(data).toBe(btoa("on"));
  expect((await shop.service("web")).Spec).toMatchObject({
    TaskTemplate: { ContainerSpec: { Image: "web:1", Secrets: [{ SecretID: id }] } },
  });
});

test("rotations keep the secrets of releases, and a rollback without one changes nothing", async () => {
  for (const content of ["a", "b", "c", "d"]) await shop.deployed(withSecret(content));
  await shop.output("secret rm myshop_key.v2");
  const before = [shop.state.services(), shop.state.secrets(), await shop.history()];
  const { status, stderr } = await shop.swarm.skep("rollback -p myshop 2");
  expect(stderr).toContain(
    "changed nothing:\n  secret myshop_key: its version of that release was removed",
  );
  expect([status, shop.state.services(), shop.state.secrets(), await shop.history()]).toEqual([
    1,
    ...before,
  ]);
  await shop.output("rollback -p myshop 1");
  expect(shop.state.secretByName("myshop_key")?.data).toBe(btoa("a"));
});

describe("`deploy --rollback` undoes only its own change", () => {
  test("after a detached release that has not worked yet, also past a failure", async () => {
    await shop.deployed(web("web:1"));
    await shop.deployed(web("web:2"), "--detach");
    expect((await shop.deploy(web("missing"), "--rollback=false")).stderr).toContain(
      "skep rollback -p myshop 2\n",
    );
    await shop.deploy(web("crash"), "--rollback");
    expect(await shop.image()).toBe("web:2");
  });

  test("after a change by hand that is still under way", async () => {
    await shop.deployed(web("web:1"));
    await shop.output("service update -d --no-resolve-image --image web:2 myshop_web");
    await shop.deploy(web("missing"), "--rollback");
    expect(await shop.image()).toBe("web:2");
  });

  test.each([
    ["api:1", "was rolled back to release 1"],
    ["api:2", "nothing was undone"],
  ])("and promotes no canaries that were deployed with %s", async (api, result) => {
    const file = (tag: number, image: string): string =>
      `${web(`web:${tag}`, "deploy: { labels: { skep.canary: '1' } }")}  api: { image: "${image}" }`;
    for (const compose of [file(1, "api:1"), file(2, api)]) await shop.deployed(compose);
    expect((await shop.deploy(file(2, "missing"), "--rollback")).stderr).toContain(result);
  });
});

test("warns if a mount point gets another volume", async () => {
  for (const name of ["old", "new"])
    await shop.deployed(`${web("web", `volumes: [${name}:/data]`)}volumes: { ${name}: {} }`);
  expect(
    (await shop.swarm.skep("rollback -p myshop --plan --allow-outdated-volumes")).stderr,
  ).toMatch(/WARNING: .* in place of .*myshop_new/);
});
