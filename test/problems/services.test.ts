/** The rules of hosts, services and releases, with the real orchestrator and simulated hosts. */
import { afterEach, beforeEach, expect, test } from "vitest";

import {
  closedProblems,
  openProblems,
} from "../../manager/monitoring/problems/core/read-problems.js";
import { createRecord } from "../../manager/store/records/write-records.js";
import { HOUR_MS, MINUTE_MS } from "../../shared/core/time.js";
import type { Problem } from "../../shared/docker-api/problem.js";
import { runAdvice } from "../setup/advice.js";
import { ReleasedProject, web } from "../setup/released-project.js";

let project: ReleasedProject;

beforeEach(async () => {
  project = await ReleasedProject.start();
  project.swarm.keepProblems(["cannot log in with hunter2hunter2"]);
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

function create(flags: string): Promise<string> {
  return project.output(`service create --detach --no-resolve-image ${flags}`);
}

async function expectRemedy({ ID, Remedy }: Problem, command: string): Promise<void> {
  await runAdvice(Remedy, command, (line) => project.swarm.skep(line));
  expect(await after(MINUTE_MS)).toEqual([]);
  expect(closedProblems(project.state)).toMatchObject([{ ID }]);
}

async function endTask(service: string, exitCode: number, details = {}): Promise<void> {
  const tasks = project.state.tasksOfService(project.state.serviceByName(service)!.id);
  await project.swarm.hosts.end(
    tasks.find(({ status }) => status.state === "running")!.id,
    exitCode,
    details,
  );
}

test.each([
  ["by itself", {}, ["service.crashing"]],
  ["with its host", { endedUnobserved: true }, []],
])("a task that ends three times %s", async (_, details, kinds) => {
  await project.deployed(web("app", "x-watch: off"));
  for (let count = 0; count < 3; count++) {
    await after(2 * MINUTE_MS);
    await endTask("myshop_web", 255, details);
  }
  expect((await after(MINUTE_MS)).map(({ Kind }) => Kind)).toEqual(kinds);
});

test("a crash loop is one problem for as long as it lasts, with its masked last lines", async () => {
  await create("--name worker --env PASSWORD=hunter2hunter2 app");
  await after(MINUTE_MS);
  await project.output("service update --detach --no-resolve-image --image crash worker");
  const problem = await theProblem();
  expect(problem).toMatchObject({
    Kind: "service.crashing",
    Severity: "critical",
    LastLines: ["cannot log in with ${PASSWORD}"],
  });
  expect(problem.Cause).toMatch(
    /^Service worker keeps crashing: worker\.1 on \w+ failed: task: non-zero exit \(1\)$/,
  );
  expect(await theProblem(10 * MINUTE_MS)).toMatchObject({ ID: problem.ID });
  await expectRemedy(problem, "service rollback");
});

test.each(["hunter2hunter2\n", "USER=shop\nPASSWORD=hunter2hunter2\n"])(
  "the last lines hide the secret %j",
  async (text) => {
    await project.swarm.api.post("/secrets/create", { Name: "login", Data: btoa(text) });
    await create("--name worker --secret login crash");
    expect((await theProblem()).LastLines).toEqual(["cannot log in with (hidden)"]);
  },
);

test("a task that crashes every few minutes is a crash loop, until it has settled", async () => {
  await create("--name worker --replicas 1 app");
  for (let crash = 1; crash <= 3; crash++) {
    expect(await after(4 * MINUTE_MS)).toEqual([]);
    await endTask("worker", 1);
  }
  expect(await theProblem()).toMatchObject({ Kind: "service.crashing" });
  expect(await theProblem()).toMatchObject({ Severity: "warning" });
  expect(await after(10 * MINUTE_MS)).toEqual([]);
  expect(closedProblems(project.state)).toMatchObject([{ Severity: "critical" }]);
});

test.each([
  ["", [expect.stringContaining('If it should run only once, give it `restart: "no"`.')]],
  ["restart: always", []],
])(
  "a slow program with %j that keeps ending with 0 has the remedies %j",
  async (keys, remedies) => {
    await project.deployed(web("import", keys));
    for (let run = 0; run < 3; run++) {
      expect(await after(10 * MINUTE_MS)).toEqual([]);
      await endTask("myshop_web", 0);
    }
    expect((await after(2 * MINUTE_MS)).map(({ Remedy }) => Remedy)).toEqual(remedies);
  },
);

test.each([
  ["a slow start", "--health-cmd true --health-start-period 5m warms-up-200s"],
  ["a command that has completed", "--restart-condition on-failure once"],
  ["a command that its restart delay repeats", "--restart-delay 2m once"],
  ["a job that has completed", "--mode replicated-job once"],
  ["a service without replicas", "--replicas 0 crash"],
])("%s is no problem", async (_name, flags) => {
  await create(`--name web ${flags}`);
  expect(await after(15 * MINUTE_MS)).toEqual([]);
  expect(closedProblems(project.state)).toEqual([]);
});

test.each([
  ["missing", "service.crashing", "could not start"],
  ["once", "service.crashing", "exited with status 0"],
  [
    "--constraint node.hostname==none app",
    "service.replicas",
    "web.1 cannot be placed: no suitable node",
  ],
  ["--mode replicated-job --restart-condition none crash", "job.failing", "no further attempt"],
])("%s is a problem of the kind %s", async (flags, kind, cause) => {
  await create(`--name web ${flags}`);
  const problem = await theProblem();
  expect(problem.Kind).toBe(kind);
  expect(problem.Cause).toContain(cause);
  await project.output("service rm web");
  expect(await after(MINUTE_MS)).toEqual([]);
});

test.each(["--replicas 3", "--mode global"])(
  "a task that is not restarted is a warning: %s",
  async (mode) => {
    await create(`--name web ${mode} --restart-condition none app`);
    await after(MINUTE_MS);
    await endTask("web", 1);
    const problem = await theProblem();
    expect(problem.Severity).toBe("warning");
    expect(problem.Cause).toContain("has 2 of 3 replicas ready");
    await expectRemedy(problem, "service update");
  },
);

test("a lost host is one problem, with the services that wait for it as its effects", async () => {
  for (const name of ["a", "b"]) await create(`--name ${name} --constraint node.hostname==n1 app`);
  await create("--name spread --replicas 3 app");
  await after(MINUTE_MS);
  await project.swarm.report("n1", {}, "down");
  const problem = await theProblem();
  expect(problem).toMatchObject({ Kind: "node.down", Severity: "critical" });
  expect(problem.Effects).toHaveLength(2);

  await project.swarm.report("n1", {}, "ready");
  expect(await after(5 * MINUTE_MS)).toEqual([]);
  expect(closedProblems(project.state)).toHaveLength(1);
});

test("a replica that fails its readiness check, as a broken standby does, is a warning", async () => {
  await create("--name db --replicas 3 --ready-port 5432 app");
  await after(MINUTE_MS);
  project.swarm.hosts.probes.closed.add(project.state.tasks()[0]!.id);
  const problem = await theProblem();
  expect(problem.Severity).toBe("warning");
  expect(problem.Cause).toMatch(/has 2 of 3 replicas ready: db\.\d on \w+ is not ready: /);
});

test("a database without a primary explains the crashes and the errors in its stack", async () => {
  const stack = "--label com.docker.stack.namespace=shop";
  await create(`--name db ${stack} --primary-cmd false app`);
  await create(`--name worker ${stack} crash`);
  await create(`--name web ${stack} app`);
  const key = project.state.serviceByName("web")!.id;
  const failures = [{ cause: "errors" as const, problem: "errors", routes: ["shop.test"] }];
  await project.swarm.api.store.update((tx) =>
    createRecord(tx, { kind: "route-health", key, facts: { failures, recovered: [] } }),
  );
  expect(await theProblem()).toMatchObject({ Kind: "service.primary", Effects: { length: 2 } });

  await project.output("service rm db worker");
  expect(await after(MINUTE_MS)).toEqual([]);
  expect(await theProblem()).toMatchObject({ Cause: "Route shop.test fails: errors" });
});

test("the remedy for a deployed service returns its whole stack", async () => {
  await project.deployed(web("web:1"));
  await project.deploy(web("crash"), "--rollback=false");
  const problem = await theProblem(10 * MINUTE_MS);
  expect(problem.Remedy).not.toContain("service rollback");
  await expectRemedy(problem, "rollback -p myshop 1");
});

test("an update that has paused is only a warning while the former tasks serve", async () => {
  await create("--name web --update-order start-first app");
  await after(MINUTE_MS);
  await project.output("service update --detach --no-resolve-image --image missing web");
  const problem = await theProblem();
  expect(problem).toMatchObject({ Kind: "service.crashing", Severity: "warning" });
  expect(problem.Effects.join()).toContain("Service web waits for a decision: update paused");
  await expectRemedy(problem, "service rollback");
});

test("an update that a passing cause has paused is continued", async () => {
  await create("--name web --replicas 2 --update-monitor 30s app");
  await after(MINUTE_MS);
  await project.output("service update --detach --env-add A=1 web");
  await after(10_000);
  const { id, revision } = project.state.serviceByName("web")!;
  const updated = project.state.tasksOfService(id).find((task) => task.revision === revision)!;
  await project.swarm.hosts.end(updated.id, 1);
  const problem = await theProblem(5 * MINUTE_MS);
  expect(problem.Kind).toBe("service.update");
  await expectRemedy(problem, "service update");
});

test("a lost host does not explain a task that would not fit on it", async () => {
  await create("--name huge --reserve-memory 9000G app");
  await project.swarm.report("n1", {}, "down");
  expect(await after(MINUTE_MS)).toMatchObject([
    { Kind: "service.replicas" },
    { Kind: "node.down", Effects: [] },
  ]);
});

test("a service that has recovered with its host gets no further time when it fails by itself", async () => {
  await create("--name db --constraint node.hostname==n1 --ready-port 5432 app");
  await project.swarm.report("n1", {}, "down");
  await theProblem();
  await project.swarm.report("n1", {}, "ready");
  await after(10_000);
  for (const { id } of project.state.tasks()) project.swarm.hosts.probes.closed.add(id);
  expect(await theProblem()).toMatchObject({ Kind: "service.replicas" });
});

test("the remedy removes a lost host only if it has no volumes", async () => {
  await project.swarm.report("n1", {}, "down");
  await expectRemedy(await theProblem(), "node rm");
  await project.swarm.report("n2", { Volumes: { data: "db.1" } }, "down");
  expect((await theProblem()).Remedy).not.toContain("node rm");
});

test("a node that stays drained delays no problem", async () => {
  await project.output("node update --availability drain manager1");
  await after(HOUR_MS);
  await create("--name web --replicas 3 --replicas-max-per-node 1 app");
  expect((await theProblem()).Remedy).toContain("skep service explain web");
});

test("no remedy returns to a version that was rolled back", async () => {
  await create("--name web crash");
  await project.output("service update --detach --no-resolve-image --image app web");
  await after(MINUTE_MS);
  await project.output("service rollback --detach web");
  expect((await theProblem()).Remedy).not.toContain("rollback");
});

test("a drain is a problem only once it seems forgotten", async () => {
  await create("--name web --replicas 3 --replicas-max-per-node 1 app");
  await after(MINUTE_MS);
  await project.output("node update --availability drain n1");
  expect(await after(HOUR_MS - MINUTE_MS)).toEqual([]);
  await expectRemedy(await theProblem(5 * MINUTE_MS), "node update");
});

test.each(["crash", "crash-later"])(
  "an undone release is the only problem that %s causes",
  async (image) => {
    await project.deployed(web("app"));
    await project.deploy(web(image));
    const problem = await theProblem(2 * MINUTE_MS);
    expect(problem).toMatchObject({ Kind: "release.undone", Stacks: ["myshop"] });
    expect(problem.Cause).toContain("Release 2 of myshop failed, and Skep went back to release 1");

    // A pipeline may run `skep deploy || skep rollback`, which no person has seen.
    await project.swarm.skep("rollback -p myshop");
    await expectRemedy(await theProblem(), "rollback");
  },
);

test("deploying the former version again closes the problem of an undone release", async () => {
  await project.deployed(web("app"));
  await project.deploy(web("crash"));
  await theProblem();
  await project.deployed(web("app"));
  expect(await after(MINUTE_MS)).toEqual([]);
});

test("nobody is told to run the failed migration of a release that was taken back", async () => {
  const file = (image: string) =>
    web("app", "depends_on: { migrate: { condition: service_completed_successfully } }") +
    `  migrate: { image: ${image}, restart: "no" }\n`;
  await project.deployed(file("once"));
  await project.deploy(file("crash"));
  await expectRemedy(await theProblem(), "rollback");
  expect(await after(HOUR_MS)).toEqual([]);

  await project.output("service update --detach --force myshop_migrate");
  expect(await theProblem()).toMatchObject({ Kind: "job.failing" });
});
