/** Releases that a lost host has cut short, with the real orchestrator and simulated hosts. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";

import { openProblems } from "../../manager/monitoring/problems/core/read-problems.js";
import { MINUTE_MS } from "../../shared/core/time.js";
import type { Problem } from "../../shared/docker-api/problem.js";
import type { NodeId } from "../../shared/model/ids.js";
import { runAdvice } from "../setup/advice.js";
import { ReleasedProject, web } from "../setup/released-project.js";

let project: ReleasedProject;

beforeEach(async () => {
  project = await ReleasedProject.start();
  project.swarm.keepProblems([]);
  await after(MINUTE_MS);
});

afterEach(() => project[Symbol.asyncDispose]());

async function after(ms: number): Promise<Problem[]> {
  await project.swarm.clock.advance(ms);
  return openProblems(project.state, project.swarm.clock.wallMs());
}

async function theProblem(withinMs = MINUTE_MS): Promise<Problem> {
  const open = await after(withinMs);
  expect(open.map(({ Cause }) => Cause)).toHaveLength(1);
  return open[0]!;
}

describe("a new version that waits for the host of its data", () => {
  const file = (image: string, mount = "data:/data"): string =>
    `${web(image, `volumes: ["${mount}"], x-watch: 1m`)}volumes: { data: {} }`;

  /** @returns the name of the host, which is down */
  async function loseHost(compose: string): Promise<string> {
    await project.deployed(compose);
    const [task] = await project.swarm.tasks("myshop_web");
    const host = project.state.node(task!.NodeID as NodeId)!.description!.Hostname!;
    await project.swarm.report(host, {}, "down");
    await after(MINUTE_MS);
    return host;
  }

  async function deployWithoutHost(image: string, mount?: string): Promise<void> {
    const host = await loseHost(file("app:1", mount));
    const { status, stderr } = await project.deploy(file(image, mount), "--timeout 20s");
    expect([status, stderr]).toEqual([1, expect.stringContaining(`waits for host ${host}`)]);
    await project.swarm.report(host, {}, "ready");
  }

  test.each(["data:/data", "/srv/app:/data"])(
    "is a problem once it runs without a watch, with %s",
    async (mount) => {
      await deployWithoutHost("app:2", mount);
      const problem = await theProblem(2 * MINUTE_MS);
      expect(await project.swarm.tasks("myshop_web")).toMatchObject([
        { Status: { State: "running" }, Spec: { ContainerSpec: { Image: "app:2" } } },
      ]);
      expect(problem).toMatchObject({ Kind: "release.unfinished", Stacks: ["myshop"] });
      expect(problem.Cause).toMatch(/^Release 2 of myshop .* host \w+, so its changes to web /);
      await runAdvice(problem.Remedy, "rollback", (line) => project.swarm.skep(line));
      expect([await project.image(), await after(MINUTE_MS)]).toEqual(["app:1", []]);
    },
  );

  test("says that a rollback waits too, while the host is down", async () => {
    const host = await loseHost(file("app:1"));
    await project.deploy(file("app:2"), "--timeout 20s");
    const remedy = async () =>
      (await after(MINUTE_MS)).find(({ Kind }) => Kind === "release.unfinished")?.Remedy;
    expect(await remedy()).toContain(`restores web at once, but then waits for ${host}`);
    await project.swarm.report(host, {}, "ready");
    expect(await remedy()).toMatch(/`skep rollback -p myshop 1`\.$/);
  });

  test("does not hold up a rollback that leaves its routed service unchanged", async () => {
    project.swarm.keepRouters();
    const routed = (version: number): string => `services:
  web: { image: app:1, volumes: ["/srv/app:/data"], x-route: "shop.test:80,tls=off" }
  mail: { image: app:${version} }
`;
    await project.deployed(routed(1));
    const host = await loseHost(routed(2));
    const { status, stderr } = await project.swarm.skep("rollback -p myshop 1");
    expect([status, stderr]).toEqual([0, expect.stringContaining(`web needs host ${host}`)]);
  });

  test("is a problem also if the user has interrupted the wait", async () => {
    const host = await loseHost(file("app:1"));
    expect((await project.deployInterrupted(file("app:2"))).status).not.toBe(0);
    await project.swarm.report(host, {}, "ready");
    expect((await theProblem(2 * MINUTE_MS)).Kind).toBe("release.unfinished");
  });

  describe("and whose migration has not started", () => {
    const migrating = (version: number): string => `services:
  migrate: { image: once, command: [v${version}], volumes: ["/srv/app:/data"], restart: "no" }
  web:
    image: app:${version}
    volumes: ["/srv/app:/data"]
    depends_on: { migrate: { condition: service_completed_successfully } }
`;
    /** The versions that have migrated. */
    let migrations: Set<string>;

    beforeEach(() => {
      migrations = new Set();
      project.swarm.api.store.watch(() => {
        const { state } = project;
        for (const { revision, serviceId, status } of state.tasks()) {
          const [version] = state.revision(serviceId, revision)?.template.ContainerSpec?.Args ?? [];
          if (version !== undefined && status.state === "complete") migrations.add(version);
        }
      });
    });

    test("does not migrate after its undo", async () => {
      await project.deployed(migrating(1));
      const [task] = await project.swarm.tasks("myshop_web");
      await project.output(`node update --availability drain ${task!.NodeID!}`);
      for (const version of [2, 3]) {
        const { stderr, stdout } = await project.deploy(migrating(version), "--timeout 20s");
        expect(stdout + stderr).toContain("Undoing the release");
        expect(stdout + stderr).not.toContain("migration is not undone");
        expect(JSON.stringify(await after(0))).not.toContain("Skep went back");
      }
      const again = await project.swarm.skep("rollback -p myshop --plan 1");
      expect(again.stdout + again.stderr).not.toContain("migration is not undone");
      await project.output(`node update --availability active ${task!.NodeID!}`);
      await after(MINUTE_MS);
      expect([await project.image(), ...migrations]).toEqual(["app:1", "v1"]);
      await project.deployed(migrating(3));
      expect([...migrations]).toEqual(["v1", "v3"]);
      const last = await project.swarm.skep("rollback -p myshop --plan 1");
      expect(last.stdout + last.stderr).toContain("migration is not undone");
    });

    test("is a problem, whose rollback keeps the migration from starting", async () => {
      const host = await loseHost(migrating(1));
      expect((await project.deploy(migrating(2), "--timeout 20s")).status).toBe(1);
      const problem = (await after(MINUTE_MS)).find(({ Kind }) => Kind === "release.unfinished");
      expect(problem?.Cause).toMatch(
        /host \w+, so its migration migrate runs when that host returns, under the former version$/,
      );
      const { stderr } = await runAdvice(problem!.Remedy, "rollback", (line) =>
        project.swarm.skep(line),
      );
      expect(stderr).toContain(`myshop_web needs host ${host}, which is down`);
      await project.swarm.report(host, {}, "ready");
      await after(MINUTE_MS);
      expect([...migrations]).toEqual(["v1"]);
    });

    test("says that the migration has started once the host is back", async () => {
      const host = await loseHost(migrating(1));
      await project.deploy(migrating(2), "--timeout 20s");
      await project.swarm.report(host, {}, "ready");
      expect((await theProblem(2 * MINUTE_MS)).Cause).toMatch(
        /, so its migration migrate has started later, under the former version$/,
      );
    });

    test("does not stay in a rollback after a later deployment has replaced it", async () => {
      await loseHost(migrating(1));
      for (const version of [2, 3]) await project.deploy(migrating(version), "--timeout 20s");
      const { stderr, stdout } = await project.swarm.skep("rollback -p myshop --plan 1");
      expect(stdout + stderr).not.toContain("migration is not undone");
    });

    test("gives way to the server that had its name, which a rollback restores", async () => {
      const webOnly = migrating(1).replaceAll(/^.*migrate.*\n/gm, "");
      await project.deployed(`${webOnly}  migrate: { image: app:1 }`);
      await project.deployed(webOnly, "--prune");
      await loseHost(webOnly);
      const { stderr } = await project.deploy(migrating(2), "--timeout 20s");
      expect(stderr).toContain("migrate waits for host");
      const { stdout } = await project.swarm.skep("rollback -p myshop --plan 1");
      expect(stdout.match(/\w+ service myshop_migrate/g)).toEqual([
        "replace service myshop_migrate",
      ]);
    });
  });

  test("is watched when it is deployed again, which closes the problem", async () => {
    await deployWithoutHost("app:2");
    await after(2 * MINUTE_MS);
    const { stdout } = await project.deployed(file("app:2"), "--watch");
    expect(stdout).toContain("Release 3 has passed its watch");
    expect(await after(MINUTE_MS)).toEqual([]);
  });

  test("does not pass that watch while the back-off of its crashes keeps it down", async () => {
    await deployWithoutHost("crash-later");
    expect((await after(5 * MINUTE_MS)).map(({ Kind }) => Kind)).toContain("service.crashing");
    const { status, stderr } = await project.deploy(file("crash-later"), "--watch");
    expect([status, stderr]).toEqual([1, expect.stringContaining("myshop_web has crashed")]);
    expect((await theProblem()).Kind).toBe("service.crashing");
  });
});

describe("a migration that fails because its database's host is lost", () => {
  const file = (version: number, image = "once"): string => `services:
  db: { image: db, volumes: ["/srv/db:/data"], deploy: { placement: { constraints: [node.hostname==n1] } } }
  migrate:
    image: ${image}
    command: [v${version}]
    restart: "no"
    depends_on: [db]
    deploy: { placement: { constraints: [node.hostname!=n1] } }
  web:
    image: app:${version}
    depends_on: { migrate: { condition: service_completed_successfully } }
`;

  /** @param added further services of the second release */
  async function failMigration(added = ""): Promise<Problem> {
    await project.deployed(file(1));
    const loseHost = async () => {
      while (project.state.serviceByName("myshop_migrate")?.revision === 1) await after(100);
      await project.swarm.report("n1", {}, "down");
    };
    const compose = file(2, "crash") + added;
    const { stderr } = await project.deployWhile(compose, "--timeout 20s", loseHost);
    expect(stderr).toMatch(/Nothing was undone, because .*host n1 .* migrate may have run in part/);
    await project.swarm.report("n1", {}, "ready");
    return await theProblem(5 * MINUTE_MS);
  }

  test("is a problem of its release, which does not advise to run the job by itself", async () => {
    const problem = await failMigration();
    expect(problem).toMatchObject({
      Kind: "release.unfinished",
      Cause: expect.stringMatching(
        /^Release 2 of myshop has not finished, .* may have run in part$/,
      ),
      Remedy: expect.stringMatching(
        /^Check whether migrate has changed the data\. Once the host is back, repeat the deployment/,
      ),
      Effects: [expect.stringContaining("Job myshop_migrate has not completed")],
    });
    await runAdvice(problem.Remedy, "rollback", (line) => project.swarm.skep(line));
    expect(await after(5 * MINUTE_MS)).toEqual([]);
    expect((await project.history()).at(-1)).toContain("3 succeeded");
  });

  test("does not happen if the host is lost before it starts, which is a problem too", async () => {
    await project.deployed(file(1));
    await project.swarm.report("n1", {}, "disconnected");
    const { stderr } = await project.deploy(file(2, "crash"), "--timeout 20s");
    expect(stderr).toContain("migrate: waits for db, whose host n1 is disconnected");
    expect(stderr).toContain("Nothing was undone, because host n1 or its engine was lost");
    await project.swarm.report("n1", {}, "ready");
    expect((await theProblem(5 * MINUTE_MS)).Kind).toBe("release.unfinished");
  });

  test("is that problem also if the release has changed another service", async () => {
    const worker =
      "  worker: { image: app:2, deploy: { placement: { constraints: [node.hostname!=n1] } } }";
    expect((await failMigration(worker)).Cause).toMatch(/migrate may have run in part$/);
  });

  test("does not explain the failure of another job", async () => {
    await failMigration();
    const labels = "--label com.docker.stack.namespace=myshop";
    await project.output(
      `service create -d --name myshop_report ${labels} --mode replicated-job --restart-condition none crash`,
    );
    const open = await after(5 * MINUTE_MS);
    expect(open.map(({ Kind, Subject }) => `${Kind} ${Subject.Name}`).sort()).toEqual([
      "job.failing myshop_report",
      "release.unfinished myshop",
    ]);
  });

  test("is no problem once the deployment has been repeated", async () => {
    await failMigration();
    await project.deployed(file(2));
    expect([await project.image(), await after(5 * MINUTE_MS)]).toEqual(["app:2", []]);
  });
});

test("a rollback that a lost host has failed is a problem until it is repeated", async () => {
  const file = (version: number): string => web(`app:${version}`, 'volumes: ["/srv/app:/data"]');
  for (const version of [1, 2]) await project.deployed(file(version));
  const [task] = await project.swarm.tasks("myshop_web");
  const host = project.state.node(task!.NodeID as NodeId)!.description!.Hostname!;
  await project.swarm.report(host, {}, "down");
  expect((await project.swarm.skep("rollback -p myshop --timeout 20s 1")).status).toBe(1);
  await project.swarm.report(host, {}, "ready");

  const problem = await theProblem(5 * MINUTE_MS);
  expect(problem.Cause).toMatch(/^Release 3 of myshop has not finished, because web waits for /);
  await runAdvice(problem.Remedy, "rollback", (line) => project.swarm.skep(line));
  expect(await after(MINUTE_MS)).toEqual([]);
  expect((await project.history()).at(-1)).toContain("4 succeeded");
});
