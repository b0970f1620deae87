// Deployments in a simulated swarm, whose images behave as `test/scenarios/hosts.ts` says.
import { resolve } from "node:path";

import { describe, expect, test } from "vitest";

import { ErrorResponse, FakeDaemon } from "../../../test/setup/fake-daemon.js";
import { SimulatedSwarm } from "../../../test/setup/simulated-swarm.js";

const CHECK = "healthcheck: { test: [CMD, check], interval: 1s, start_period: 1h }";

function twoServices(db: string, condition = "service_healthy"): string {
  return `
services:
  web:
    image: web
    depends_on:
      db: { condition: ${condition}, restart: true }
  db: { ${db} }
`;
}

async function createdApartMs(swarm: SimulatedSwarm): Promise<number> {
  const [db, web] = [await swarm.service("shop_db"), await swarm.service("shop_web")];
  return Date.parse(web.CreatedAt) - Date.parse(db.CreatedAt);
}

async function taskIds(swarm: SimulatedSwarm, service: string): Promise<string[]> {
  return (await swarm.tasks(service)).map(({ ID }) => ID);
}

describe("a first deployment", () => {
  test("prints the lines of `docker stack deploy`", async () => {
    await using swarm = await SimulatedSwarm.start();
    expect(await swarm.deploy(twoServices("image: db"), "--detach")).toEqual({
      status: 0,
      stdout:
        "Creating network shop_default\nCreating service shop_db\nCreating service shop_web\n",
      stderr: "",
    });
  });

  test("starts a service when its dependency is healthy", async () => {
    await using swarm = await SimulatedSwarm.start();
    const { status, stdout } = await swarm.deploy(twoServices(`image: warms-up-20s, ${CHECK}`));
    expect(status).toBe(0);
    expect(await createdApartMs(swarm)).toBeGreaterThanOrEqual(20_000);
    expect(stdout).toContain("web: waits for db (healthy)\n");
    expect(stdout).toContain("web: 1 out of 1 tasks, stable\n");
  });

  test("does not wait for health if the dependency must only have started", async () => {
    await using swarm = await SimulatedSwarm.start();
    const compose = twoServices(`image: warms-up-20s, ${CHECK}`, "service_started");
    expect((await swarm.deploy(compose)).status).toBe(0);
    expect(await createdApartMs(swarm)).toBeLessThan(20_000);
  });

  test("runs a service once if others wait for its completion", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(twoServices("image: once", "service_completed_successfully"), "--detach");
    expect((await swarm.service("shop_db")).Spec).toMatchObject({
      Mode: { ReplicatedJob: {} },
      TaskTemplate: { RestartPolicy: { Condition: "none" } },
    });
  });

  test('runs a service with restart: "no" once', async () => {
    await using swarm = await SimulatedSwarm.start();
    const compose = 'services: { seed: { image: once, restart: "no" } }';
    for (let run = 0; run < 2; run++) expect((await swarm.deploy(compose)).status).toBe(0);
    await swarm.clock.advance(60_000);
    expect(swarm.api.store.committed.tasks()).toHaveLength(1);
  });

  test("fails with the reasons if a service makes no progress", async () => {
    await using swarm = await SimulatedSwarm.start();
    const db = "image: db, deploy: { placement: { constraints: [node.hostname==n9] } }";
    const { status, stderr } = await swarm.deploy(twoServices(db), "--timeout 1m");
    expect(status).toBe(1);
    expect(stderr).toMatch(
      /^no progress for 1m0s\ndb: 0 out of 1 tasks: no suitable node .*\nweb: waits for db \(healthy\)\nRelease 1 of shop has failed.*\n$/,
    );
    expect(swarm.api.store.committed.services()).toHaveLength(1);
  });

  test("gives up early on a task that only crashes, and says how it ends", async () => {
    await using swarm = await SimulatedSwarm.start();
    const { status, stderr } = await swarm.deploy("services: { db: { image: crash } }");
    expect(status).toBe(1);
    expect(stderr).toMatch(/shop_db\.1 failed on \w+: exit code 1\n/);
    expect(swarm.clock.nowMs()).toBeLessThan(60_000);
  });
});

describe("a second deployment", () => {
  test("restarts the services that follow a changed one", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(twoServices("image: db:1"));
    const before = await taskIds(swarm, "shop_web");
    const { stdout } = await swarm.deploy(twoServices("image: db:2"));
    expect(stdout).toContain("Updating service shop_db (id: ");
    expect(await taskIds(swarm, "shop_web")).not.toEqual(before);
  });

  test("stops at a dependency whose update is paused", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(twoServices("image: db"));
    const { Version } = await swarm.service("shop_web");
    const { status, stderr } = await swarm.deploy(twoServices("image: missing"));
    expect(status).toBe(1);
    expect(stderr).toContain("db: service update paused: ");
    expect(stderr).toContain("No such image: missing");
    expect(stderr).not.toContain("No task of shop_db is running now");
    expect(stderr).toContain("web: not deployed, because it needs db (healthy)\n");
    expect(await swarm.service("shop_web")).toMatchObject({ Version });
  });

  test("says that a failed update has left no task running", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy("services: { db: { image: db } }");
    const { stderr } = await swarm.deploy("services: { db: { image: crash } }");
    expect(stderr).toContain("  No task of shop_db is running now.\n");
  });

  test("names the cause of an automatic rollback, and so does `service explain`", async () => {
    await using swarm = await SimulatedSwarm.start();
    const compose = (image: string): string =>
      `services: { web: { image: ${image}, deploy: { update_config: { failure_action: rollback } } } }`;
    await swarm.deploy(compose("web"));
    const { status, stderr } = await swarm.deploy(compose("crash"));
    const cause = /shop_web\.1 failed on \w+: exit code 1\n/;
    expect([status, stderr]).toEqual([1, expect.stringMatching(cause)]);
    const { stdout } = await swarm.skep("service explain shop_web");
    expect(stdout).toMatch(cause);
    expect(stdout).toContain("rolled back");
  });

  test("removes services that the file no longer has, with --prune", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(twoServices("image: db"));
    const { stdout } = await swarm.deploy("services: { db: { image: db } }", "--prune");
    expect(stdout).toContain("Removing service shop_web\n");
    expect((await swarm.skep("service ls --format {{.Name}}")).stdout).toBe("shop_db\n");
  });

  test("leaves a scaled service as it is, unless the file has `replicas`", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy("services: { web: { image: web:1 } }");
    await swarm.skep("service scale shop_web=3");
    await swarm.deploy("services: { web: { image: web:2 } }");
    expect(await swarm.tasks("shop_web")).toHaveLength(3);
    await swarm.deploy("services: { web: { image: web:2, deploy: { replicas: 1 } } }");
    expect(await swarm.tasks("shop_web")).toHaveLength(1);
  });

  test("runs a job again if it has failed, and not if it has completed", async () => {
    await using swarm = await SimulatedSwarm.start();
    const runs = async (image: string): Promise<[status: number, runs: number]> => {
      const { status } = await swarm.deploy(
        twoServices(`image: ${image}`, "service_completed_successfully"),
      );
      return [status, swarm.api.store.committed.serviceByName("shop_db")!.revision];
    };
    expect(await runs("crash")).toEqual([1, 1]);
    expect(await runs("crash")).toEqual([1, 2]);
    expect(await runs("once")).toEqual([0, 3]);
    expect(await runs("once")).toEqual([0, 3]);
  });
});

describe.each(["config", "secret"])("a changed file of a %s", (kind) => {
  const compose = `
services:
  web: { image: web, ${kind}s: [site] }
  job: { image: once, ${kind}s: [site], deploy: { mode: replicated-job } }
  other: { image: other }
${kind}s: { site: { file: ./site.conf } }
`;

  test("is rotated, as the plan says", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(compose, "", { "/app/site.conf": "old" });
    const other = await taskIds(swarm, "shop_other");
    const files = { "/app/site.conf": "new" };
    const { stdout: plan } = await swarm.deploy(compose, "--plan", files);
    expect(plan).toContain(`rotate ${kind} shop_site\n`);
    expect(plan).toContain("update service shop_web\n");
    expect(plan).toContain("keep service shop_other\n");

    expect(await swarm.deploy(compose, "", files)).toMatchObject({ status: 0, stderr: "" });
    const { ID } = await swarm.api.inspect(`/${kind}s/shop_site`);
    expect(JSON.stringify(await swarm.tasks("shop_web"))).toContain(ID);
    expect(await taskIds(swarm, "shop_other")).toEqual(other);
    expect((await swarm.deploy(compose, "--plan", files)).stdout).not.toMatch(/rotate|update/);
  });

  test("reaches a job that runs again", async () => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.deploy(compose, "", { "/app/site.conf": "old" });
    await swarm.skep(`${kind} rotate shop_site -`, { input: "new" });
    expect((await swarm.skep("service update --force shop_job")).status).toBe(0);
    const { ID } = await swarm.api.inspect(`/${kind}s/shop_site`);
    expect(JSON.stringify(await swarm.tasks("shop_job"))).toContain(ID);
  });
});

test("nothing is created for a file with errors", async () => {
  await using swarm = await SimulatedSwarm.start();
  const before = swarm.api.changeCount;
  const compose = `
services:
  web:
    image: web
    depends_on: [bd]
    volumes: [data:/data]
    secrets: [password]
  web.old: { image: web }
`;
  const { status, stderr } = await swarm.deploy(compose);
  expect(status).toBe(1);
  expect(stderr).toBe(
    [
      "/app/compose.yml:6: services.web.volumes: data is not defined under volumes",
      "/app/compose.yml:7: services.web.secrets: password is not defined at the top level",
      '/app/compose.yml:8: services.web.old: name must be valid as a DNS name component: "shop_web.old" is not',
      "/app/compose.yml:5: services.web.depends_on: bd does not exist, or its profiles are not active",
      "",
    ].join("\n"),
  );
  expect(swarm.api.changeCount).toBe(before);
});

test("without -c, the Compose file of the folder is deployed", async () => {
  await using swarm = await SimulatedSwarm.start();
  const line = "stack deploy -d --resolve-image never shop";
  expect((await swarm.skep(line)).stderr).toContain("this directory has no compose.yaml");
  const compose = "services: { web: { image: web } }";
  const files = { "docker-compose.yml": compose, [resolve("docker-compose.yml")]: compose };
  expect((await swarm.skep(line, { files })).stdout).toContain("Creating service shop_web\n");
});

test("a v3 stack warns of values of an env_file that `docker stack` reads differently", async () => {
  await using swarm = await SimulatedSwarm.start();
  const compose = "services: { web: { image: web, env_file: web.env } }";
  const files = { "/app/web.env": 'PLAIN=a\nQUOTED="secret"\n' };
  const { stderr } = await swarm.deploy(`version: "3.8"\n${compose}`, "--plan", files);
  expect(stderr).toMatch(/^[^\n]*QUOTED in \S+ has another value than with `docker stack`.*\n$/);
  expect(stderr).not.toContain("secret");
  expect((await swarm.deploy(compose, "--plan", files)).stderr).toBe("");
});

test("while the registry is down, an unchanged file changes nothing", async () => {
  const found = { Descriptor: { digest: `sha256:${"a".repeat(64)}` } };
  const lookUp = "GET /distribution/web:1/json";
  await using engine = await FakeDaemon.start({
    [lookUp]: () => found,
    "GET /networks": () => [],
    "GET /_ping": () => "OK",
  });
  await using swarm = await SimulatedSwarm.start();
  swarm.api.engineSocket = engine.socketPath;
  const compose = "services: { web: { image: web:1 } }";
  await swarm.deploy(compose, "--resolve-image always");
  const before = await swarm.service("shop_web");
  expect(before.Spec.TaskTemplate?.ContainerSpec?.Image).toBe(`web:1@${found.Descriptor.digest}`);
  engine.handlers.set(lookUp, () => new ErrorResponse(500, "connection refused"));
  const { status, stderr } = await swarm.deploy(compose, "--resolve-image always");
  expect([status, stderr]).toEqual([0, expect.stringContaining("It keeps the digest")]);
  expect(await swarm.service("shop_web")).toEqual(before);
});

test.each(["update --constraint-add node.platform.os==linux web", "scale web=2"])(
  "after a change of the placement that the task meets, `service %s` ends",
  async (line) => {
    await using swarm = await SimulatedSwarm.start();
    await swarm.skep("service create --no-resolve-image --name web web");
    const before = await taskIds(swarm, "web");
    await swarm.skep("service update -d --constraint-add node.hostname!=n9 web");
    expect((await swarm.skep(`service ${line}`)).status).toBe(0);
    expect(await taskIds(swarm, "web")).toEqual(expect.arrayContaining(before));
  },
);
