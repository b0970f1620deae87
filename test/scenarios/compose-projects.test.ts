// What `skep deploy` makes of a Compose file that was written for one host.
import { relative } from "node:path";

import { describe, expect, test } from "vitest";

import { ReleasedProject, web } from "../setup/released-project.js";
import { runSkep, type SkepRun } from "../setup/run-skep.js";

const file = (password: string, image = "web:1"): string => `
services:
  web:
    image: ${image}
    environment: { TITLE: "{{ name }}", URL: 'db://u:{{secret "key"}}@db' }
    secrets: [key]
    volumes: ["share:/{{dir}}"]
volumes: { share: { driver_opts: { o: "password={{x" } } }
secrets: { key: { content: ${password} } }`;

test("braces are text and a secret stays a placeholder, also after a rotation and a rollback", async () => {
  await using shop = await ReleasedProject.start();
  const container = async () => (await shop.service("web")).Spec.TaskTemplate?.ContainerSpec;
  const runs = [await shop.deployed(file("first-password"))];
  const first = await container();
  expect(first).toMatchObject({
    Env: ['TITLE={{"{{"}} name }}', 'URL=db://u:{{secret "key"}}@db'],
    Mounts: [{ Target: '/{{"{{"}}dir}}' }],
  });
  const tasks = await shop.taskIds("web");
  await shop.deployed(file("first-password"));
  expect(await shop.taskIds("web")).toEqual(tasks);

  runs.push(await shop.deployed(file("second-password")));
  expect(await shop.taskIds("web")).not.toEqual(tasks);
  runs.push(await shop.swarm.skep("rollback -p myshop"));
  expect((await container())?.Env).toEqual(first?.Env);
  expect(JSON.stringify([runs, await shop.service("web")])).not.toContain("-password");
});

test("stack deploy refuses braces that are no placeholder, as Swarm does", async () => {
  await using shop = await ReleasedProject.start();
  shop.folder.write("compose.yaml", web("web", 'environment: ["A={{y}}"]'));
  const { composeFile, files } = shop.folder;
  const { api, clock } = shop.swarm;
  const words = ["stack", "deploy", "--resolve-image=never", "-c", composeFile, "myshop"];
  const { stderr } = await runSkep(words, { socketPath: api.socketPath, clock, files });
  expect(stderr).toContain('function "y" not defined');
});

describe("the override file", () => {
  const OVERRIDE = "compose.override.yaml";
  const FILES = { "compose.yaml": web("web:1"), [OVERRIDE]: `x-standby: false\n${web("web:2")}` };

  /** Deploys from a directory with these files. `named` are the files of `-c`. */
  async function deploy(
    shop: ReleasedProject,
    texts: object,
    ...named: string[]
  ): Promise<SkepRun> {
    const { api, clock } = shop.swarm;
    const pathOf = (name: string): string => `${relative("", shop.folder.path)}/${name}`;
    const files = Object.fromEntries(
      Object.entries(texts).map(([name, text]) => [pathOf(name), String(text)]),
    );
    const words = ["deploy", "--resolve-image=never", "--project-directory", shop.folder.path];
    const flags = named.flatMap((name) => ["-c", pathOf(name)]);
    const run = await runSkep([...words, ...flags], { socketPath: api.socketPath, clock, files });
    expect(run.status, run.stderr).toBe(0);
    return run;
  }

  test("is read for a new stack and from then on, and is missed in a clone and among named files", async () => {
    await using shop = await ReleasedProject.start();
    expect((await deploy(shop, FILES)).stderr).toContain(`${OVERRIDE} too, as Compose does`);
    expect((await deploy(shop, FILES)).stderr).not.toContain(OVERRIDE);
    expect(await shop.image()).toBe("web:2");
    const { stderr } = await deploy(shop, { "compose.yaml": web("web:1") });
    expect(stderr).toContain(`the last release also had ${OVERRIDE}`);
    await deploy(shop, FILES, "compose.yaml", OVERRIDE);
    expect((await deploy(shop, FILES, "compose.yaml")).stderr).toContain(`also had ${OVERRIDE}`);
  });

  test("is read for any key of Skep, and any other second file is missed too", async () => {
    await using shop = await ReleasedProject.start();
    const second = web("web:2", "x-min-available: 0");
    await deploy(shop, { ...FILES, [OVERRIDE]: second });
    expect(await shop.image()).toBe("web:2");

    const files = { "compose.yaml": web("web:1"), "skep.yaml": second };
    await deploy(shop, files, "compose.yaml", "skep.yaml");
    expect((await deploy(shop, files, "compose.yaml")).stderr).toContain("also had skep.yaml");
  });

  test("is left out of a new stack if it has no key for the cluster, as in 0.5.0", async () => {
    await using shop = await ReleasedProject.start();
    const { stderr } = await deploy(shop, {
      ...FILES,
      [OVERRIDE]: "# x-route: a.test\nnot: [valid",
    });
    expect(stderr).toContain(`${OVERRIDE} is not read: to add it, use -c`);
    expect(await shop.image()).toBe("web:1");
  });

  test("reaches a stack that was deployed without it only once it has been named", async () => {
    await using shop = await ReleasedProject.start();
    await deploy(shop, FILES, "compose.yaml");
    const { stderr } = await deploy(shop, { ...FILES, [OVERRIDE]: "not: [valid" });
    expect(stderr).toContain("is not read, because the stack was deployed without it");
    expect(await shop.image()).toBe("web:1");
    await deploy(shop, FILES, "compose.yaml", OVERRIDE);
    await deploy(shop, { ...FILES, [OVERRIDE]: web("web:3") });
    expect(await shop.image()).toBe("web:3");
  });

  test("does not reach a stack that has no release", async () => {
    await using shop = await ReleasedProject.start();
    const label = "--label com.docker.stack.namespace=myshop";
    await shop.output(`service create -d --no-resolve-image --name myshop_web ${label} web:0`);
    await deploy(shop, FILES);
    expect(await shop.image()).toBe("web:1");
  });
});

test.each([
  ["is healthy", "warms-up-20s", "start_period: 1h", 20_000],
  [
    "has had a minute, because its check may need the service",
    "warms-up-200s",
    "start_period: 1h",
    60_000,
  ],
  ["has failed", "sick", "retries: 3", 3_000],
])("a plain dependency is awaited until it %s", async (_name, image, keys, waitMs) => {
  await using shop = await ReleasedProject.start();
  const db = `db: { image: ${image}, healthcheck: { test: check, interval: 1s, ${keys} } }`;
  await shop.deploy(`${web("web", "depends_on: [db]")}  ${db}`, "--rollback=false");
  const createdMs = async (name: string) => Date.parse((await shop.service(name)).CreatedAt);
  const apartMs = (await createdMs("web")) - (await createdMs("db"));
  expect(apartMs).toBeGreaterThanOrEqual(waitMs);
  expect(apartMs).toBeLessThan(waitMs + 15_000);
});

test("new services get Compose's labels if the project has the socket, and deployed ones stay as they are", async () => {
  await using shop = await ReleasedProject.start();
  const labels = async (name: string) =>
    (await shop.service(name)).Spec.TaskTemplate?.ContainerSpec?.Labels;
  const socket = "volumes: [/var/run/docker.sock:/var/run/docker.sock]";
  const withCron = (keys: string): string => `${web("web")}  cron: { image: cron, ${keys} }`;
  await shop.deployed(web("web"));
  const tasks = await shop.taskIds("web");
  const { stderr } = await shop.deployed(
    withCron(`${socket}, command: com.docker.compose.project`),
  );
  expect(stderr).toContain("web: deployed services do not get com.docker.compose.project");
  expect(await shop.taskIds("web")).toEqual(tasks);
  await shop.deployed(withCron(""));
  expect(await labels("cron")).toMatchObject({
    "com.docker.compose.project": "myshop",
    "com.docker.compose.service": "cron",
  });
});

test("a subnet that a host has just freed is accepted, and one that stays in use is refused", async () => {
  await using shop = await ReleasedProject.start();
  const compose = `${web("web")}networks: { default: { ipam: { config: [{ subnet: 172.22.1.0/24 }] } } }`;
  const report = (...Routes: string[]) => shop.swarm.report("n1", { Network: { Routes } });
  await report("172.22.1.0/24");
  expect((await shop.deploy(compose, "--plan")).stderr).toContain(
    "first remove the Docker network",
  );
  expect(await shop.deployWhile(compose, "--plan", () => report())).toMatchObject({ status: 0 });
});

test("the plan names hidden client addresses where they matter, and the remedy of a long name", async () => {
  await using shop = await ReleasedProject.start();
  const warnings = async (compose: string) => (await shop.deploy(compose, "--plan")).stderr;
  const mail = web("mail", 'ports: ["25:25", "8080:80"]');
  const trusting = web("web", 'ports: ["8080:80"], environment: [TRUSTED_PROXY=10.0.0.0/8]');
  expect(await warnings(mail)).toContain("instead of the client's on port 25: publish with");
  expect(await warnings(trusting)).toContain("instead of the client's on port 8080");
  expect(await warnings(web("mail", "ports: [{ target: 25, published: 25, mode: host }]"))).toBe(
    "",
  );
  await shop.deployed(mail);
  expect(await warnings(mail)).toBe("");
  expect(await warnings(`services: { ${"a".repeat(59)}: { image: web } }`)).toContain(
    "deploy the stack under a name of at most 3 characters",
  );
});
