// Routes in Compose files, exports and imports, with the real API.
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { ProjectFolder } from "../../test/project-folder.js";
import { FakeDaemon } from "../../test/setup/fake-daemon.js";
import { runSkep } from "../../test/setup/run-skep.js";
import { SimulatedSwarm } from "../../test/setup/simulated-swarm.js";

const USERS = `me:$2a$04$${"a".repeat(53)}\n`;
const WITH_FILES = `
services:
  web:
    image: web
    x-route: a.test:80,auth=users,caddy=extra
    deploy: { labels: { skep.route: "b.test:80,auth=users c.test:80,auth=others" } }
secrets: { users: { file: ./users } }
configs: { extra: { name: headers, content: "encode gzip" } }
`;
const NAMED =
  "b.test:80,auth=shop_users c.test:80,auth=others a.test:80,auth=shop_users,caddy=headers";

let swarm: SimulatedSwarm;
beforeEach(async () => {
  swarm = await SimulatedSwarm.start();
});
afterEach(() => swarm[Symbol.asyncDispose]());

function web(keys: string): string {
  return `services:\n  web:\n    image: web\n    ${keys}\n`;
}

async function routesOf(cluster = swarm): Promise<string | undefined> {
  return (await cluster.service("shop_web")).Spec.Labels?.["skep.route"];
}

async function unstatedParallelisms(): Promise<string | undefined> {
  return (await swarm.service("shop_web")).Spec.Labels?.["skep.default-parallelism"];
}

async function deployWithFiles(users = USERS): Promise<string> {
  await swarm.api.post("/secrets/create", { Name: "others", Data: btoa(USERS) });
  const { stderr, stdout } = await swarm.deploy(WITH_FILES, "--detach", { "/app/users": users });
  return stderr + stdout;
}

test.each([
  ["x-route: a.test:80", "a.test:80"],
  ["x-route: [a.test:80, '*.a.test/x:81,strip']", "a.test:80 *.a.test/x:81,strip"],
  ["x-route: >\n      a.test:80\n      b.test:80", "a.test:80 b.test:80"],
  ["x-route: ${UNSET:-}", undefined],
  [
    "x-route: a.test:2\n    deploy: { labels: [skep.route=a.test:1 b.test:1] }",
    "a.test:2 b.test:1",
  ],
])("%j becomes the label %s", async (keys, label) => {
  await swarm.deploy(web(keys), "--detach");
  expect(await routesOf()).toBe(label);
});

test.each([
  ["x-route:\n      - a.test:80\n      - b.test", /yml:6: services.web.x-route .* needs the port/],
  ["x-route: { a.test: 80 }", /yml:4: services.web.x-route must be a route/],
  ["x-route: [a.test:1, a.test:2]", /yml:\d: services.web: there are two routes for a.test/],
  ["deploy:\n      labels:\n        skep.route: a.test", /yml:6: .*skep.route: invalid route/],
])("%j is refused with its line", async (keys, message) => {
  const { status, stderr } = await swarm.deploy(web(keys), "--detach");
  expect([status, stderr]).toEqual([1, expect.stringMatching(message)]);
});

test("a later list replaces the route with the same host and path", async () => {
  const files = {
    "/a.yml": web("x-route: [a.test:1, b.test:1]"),
    "/b.yml": web("x-route: [a.test:2]"),
  };
  const { stdout } = await swarm.skep("stack config -c /a.yml -c /b.yml", { files });
  expect(stdout).toMatch(/x-route:\n +- a.test:2\n +- b.test:1\n$/);
});

test("secrets and configs of the file are created, named in the routes, and rotated", async () => {
  expect(await deployWithFiles()).toContain("Creating secret shop_users\nCreating config headers");
  expect(await routesOf()).toBe(NAMED);
  expect(await deployWithFiles(`you${USERS}`)).toContain("Rotating secret shop_users");
  const { data } = swarm.api.store.committed.secretByName("shop_users")!;
  expect([atob(data), await routesOf()]).toEqual([`you${USERS}`, NAMED]);
});

async function skepDeploy(compose: string, flags = "--detach"): Promise<string> {
  using folder = new ProjectFolder({ "compose.yaml": compose });
  const words = ["deploy", flags, "--resolve-image=never", "-c", folder.composeFile, "shop"];
  const run = await runSkep(words, {
    socketPath: swarm.api.socketPath,
    clock: swarm.clock,
    files: folder.files,
  });
  expect(run).toMatchObject({ status: 0 });
  return run.stdout;
}

test("`skep deploy --detach` lists the URLs", async () => {
  expect(await skepDeploy(web("x-route: a.test:80"))).toContain(
    "shop_web is routed at https://a.test\n",
  );
});

test("`skep deploy` starts first where `stack deploy` did not, which replaces no task", async () => {
  const orders = () => {
    const { frame, revision } = swarm.api.store.committed.serviceByName("shop_web")!;
    return [
      revision,
      frame.UpdateConfig?.Order,
      frame.RollbackConfig?.Order,
      frame.UpdateConfig?.Parallelism,
    ];
  };
  await swarm.deploy(web("x-route: a.test:80"), "--detach");
  expect(orders()).toEqual([1, "stop-first", "stop-first", 1]);
  await skepDeploy(web("x-route: a.test:80"));
  expect(orders()).toEqual([1, "start-first", "start-first", 1]);
  expect(await unstatedParallelisms()).toBe("update,rollback");
  await swarm.skep("service update --detach --update-parallelism 1 shop_web");
  expect(await unstatedParallelisms()).toBe("rollback");
});

test.each([
  ["order: start-first", "update"],
  ["order: start-first, parallelism: 1", undefined],
  ["order: start-first, delay: 1s", undefined],
  ["order: stop-first", undefined],
])("with %s, the tasks start together in: %s", async (keys, expected) => {
  await skepDeploy(web(`deploy: { update_config: { ${keys} } }`));
  expect(await unstatedParallelisms()).toBe(expected);
});

test.each([
  ["!= manager1", "is unchecked for the loss of a host (shop_web); see `skep drill`"],
  ["== n2", "cannot do without n2 (shop_web); see `skep drill`"],
  ["== manager1", "cannot do without manager1 (shop_web); see `skep drill`"],
])("`skep deploy` ends with the hosts that a task on a node %s needs", async (where, line) => {
  const names = { memberId: "1", nodeId: swarm.api.managerId, hostname: "manager1", address: "" };
  swarm.api.members.push({ ...names, role: "leader", reachability: "reachable" });
  const stdout = await skepDeploy(
    web(`deploy: { placement: { constraints: [node.hostname ${where}] } }`),
    "--quiet",
  );
  expect(stdout).toContain(`Stack shop ${line}\n`);
});

test("`skep deploy` says if only the managers need a host", async () => {
  const names = { memberId: "1", nodeId: swarm.api.managerId, hostname: "manager1", address: "" };
  swarm.api.members.push({ ...names, role: "leader", reachability: "reachable" });
  expect(await skepDeploy(web("deploy: { mode: global }"), "--quiet")).toContain(
    "Stack shop can do without any one host. Without manager1, though, the managers lose their quorum, and replace no tasks\n",
  );
});

test("an export has the routes and asks for their secrets", async () => {
  await deployWithFiles();
  using folder = new ProjectFolder({});
  const output = join(folder.path, "out");
  const run = await runSkep(["export", "-o", output], { socketPath: swarm.api.socketPath });
  expect(run).toMatchObject({
    status: 0,
    stderr: expect.stringContaining("shop_web: - route https://a.test"),
  });
  const text = readFileSync(join(output, "shop.yaml"), "utf8");
  expect(text.replaceAll(/\s+/g, " ")).toContain(NAMED);
  expect(readFileSync(join(output, "prepare.sh"), "utf8")).toMatch(/others.*shop_users/s);
});

test("an import needs the secrets of routes, and keeps the routes", async () => {
  await deployWithFiles();
  await using target = await SimulatedSwarm.start();
  const line = `import --from ${swarm.api.socketPath}`;
  expect((await target.skep(`${line} --dry-run`)).stdout).toMatch(/shop_web .* secret shop_users/);
  const secrets = "--secret shop_users=/users --secret others=/users";
  await target.skep(`${line} --yes ${secrets}`, { files: { "/users": USERS } });
  expect(await routesOf(target)).toBe(NAMED);
});

test("an import leaves out the router and its secrets", async () => {
  const named =
    (...names: string[]) =>
    (): object[] =>
      names.map((Name) => ({ ID: Name, Spec: { Name, TaskTemplate: {} }, Endpoint: {} }));
  await using source = await FakeDaemon.start({
    ...Object.fromEntries(
      ["networks", "configs", "nodes", "tasks"].map((path) => [`GET /${path}`, named()]),
    ),
    "GET /info": () => ({ Swarm: { ControlAvailable: true } }),
    "GET /services": named("skep-router"),
    "GET /secrets": named("skep.router.account", "own"),
  });
  const { stdout } = await swarm.skep(`import --from ${source.socketPath} --dry-run`);
  expect(stdout).toContain("own");
  expect(stdout).not.toContain("router");
});

test("a deployment says that its address job has not run", async () => {
  await swarm.report("manager1", { Release: { StateFormat: 9 } });
  const { stderr } = await swarm.deploy(web("x-schedule: '@routers'"), "--detach=false");
  expect(stderr).toContain("WARNING: address job shop_web is waiting: no healthy router");
});

test("x-route-limits gives the limits of the service's routes", async () => {
  await swarm.deploy(
    web("x-route: a.test:80\n    x-route-limits: { timeout: 30s, max_body: 10m }"),
    "--detach",
  );
  expect((await swarm.service("shop_web")).Spec.Labels).toMatchObject({
    "skep.route-limits.timeout": "30s",
    "skep.route-limits.max-body": String(10 * 2 ** 20),
  });
});
