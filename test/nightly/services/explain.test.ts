/**
 * `skep service explain`, `service plan` and `task explain` against real daemons whose tasks are
 * processes.
 */
import { beforeAll, expect, test } from "vitest";

import type { ServicePlan } from "../../../shared/docker-api/plan-and-explain.js";
import { eventually, eventuallyPasses } from "../../e2e/eventually.js";
import { expectManagers, expectNodes, joinAsManager } from "../../e2e/nodes.js";
import { STEADY_LEADER, useDaemons } from "../../e2e/shared-daemons.js";
import type { SkepdProcess } from "../../e2e/skepd-process.js";

const CREATE = ["service", "create", "--detach", "--restart-delay", "10m"];
const SLEEP = ["none", "sleep", "10000"];
const IDS = ["--quiet", "--filter", "desired-state=running"];

const start = useDaemons();
let skepd: SkepdProcess;

beforeAll(async () => {
  skepd = await start("host-a");
  await skepd.init(...STEADY_LEADER);
});

async function running(name: string, replicas: number): Promise<void> {
  await eventuallyPasses(async () => {
    expect(await skepd.request("/services?status=true")).toContainEqual(
      expect.objectContaining({
        Spec: expect.objectContaining({ Name: name }),
        ServiceStatus: expect.objectContaining({ RunningTasks: replicas, DesiredTasks: replicas }),
      }),
    );
  });
}

test("a plan predicts the steps of an update, and changes nothing", async () => {
  const { skep } = skepd;
  const create = ["--name", "web", "--replicas", "2", ...SLEEP];
  const output = await skep.output(["service", "plan", "create", ...create]);
  expect(output).toMatch(/^web: plan for the new service\. Nothing was changed\.$/m);
  expect(output).toMatch(/^at once +web\.1 +created +host-a +replica missing$/m);
  expect(output).toMatch(/^0 tasks stopped, 2 created, 0 kept\.$/m);
  expect(await skep.output(["service", "ls", "--quiet"])).toBe("");

  await skep.output([...CREATE, ...create]);
  await running("web", 2);
  const before = await skep.output(["service", "ps", ...IDS, "web"]);
  const update = ["--env-add", "A=1", "--update-delay", "1s", "--update-monitor", "0s", "web"];
  const json = await skep.output(["service", "plan", "update", "--format", "json", ...update]);
  const plan = JSON.parse(json) as ServicePlan;
  expect(plan).toMatchObject({ PresentRevision: 1, Revision: 2, Outlook: "rest" });
  expect(plan.Totals).toEqual({ Created: 2, Stopped: 2, Kept: 0 });
  expect(await skep.output(["service", "ps", ...IDS, "web"])).toBe(before);
  const nothing = ["service", "plan", "update", "--label-add", "a=b", "web"];
  expect(await skep.output(nothing)).toMatch(/^No changes to 2 tasks\.$/m);

  await skep.output(["service", "update", "--quiet", ...update]);
  await running("web", 2);
  const format = ["--format", "{{.Revision}} {{len .Tasks}} {{.Outlook}}"];
  await eventuallyPasses(async () => {
    expect(await skep.output(["service", "explain", ...format, "web"])).toBe("2 2 rest");
  });
  const all = ["service", "ps", "--quiet", "web"];
  expect((await skep.output(all)).split("\n")).toHaveLength(4);
});

test("explains a task in restart delay and a pending task, and rejects invalid commands", async () => {
  const { skep } = skepd;
  await skep.output([...CREATE, "--name", "crash", "none", "sh", "-c", "exit 3"]);
  const waits = await eventually("the task waits for its restart", async () => {
    const output = await skep.output(["service", "explain", "crash"]);
    return /ready; starts in/.test(output) ? output : undefined;
  });
  expect(waits).toMatch(/^crash\.1 +host-a +1 +ready; starts in \S+ \(restart delay\)$/m);
  expect(waits).toMatch(/^in \S+ +crash\.1 +started +host-a +restart delay elapsed$/m);
  const id = await skep.output([
    "service",
    "ps",
    "--quiet",
    "--filter",
    "desired-state=ready",
    "crash",
  ]);
  const history = await skep.output(["task", "explain", id.slice(0, 12)]);
  expect(history).toMatch(/created for revision 1: restart 1, previous task failed: .*\(3\)$/m);
  expect(history).toMatch(/placed on host-a: /);

  await skep.output([...CREATE, "--name", "db", "--constraint", "node.labels.disk==ssd", ...SLEEP]);
  await eventuallyPasses(async () => {
    const output = await skep.output(["service", "explain", "db"]);
    expect(output).toMatch(/^db\.1 waits: no suitable node \(.* on 1 node\)$/m);
    expect(output).toMatch(/^ {2}host-a lacks label disk=ssd$/m);
    expect(output).toMatch(/^Progress requires an external change\.$/m);
  });

  for (const [line, words] of [
    ["service explain nope", /service nope not found$/],
    ["task explain nope", /task nope not found$/],
    ["service plan update nope", /service nope not found$/],
    ["service plan update --replicas x db", /replicas/],
    ["service plan update --rollback db", /does not have a previous spec/],
    ["service plan update --nope db", /unknown flag: --nope/],
    ["service plan create --name db none", /name conflicts with an existing object/],
    ["service plan what", /^unknown command: skep service plan what/],
  ] as const) {
    const { code, stdout, stderr } = await skep.run(line.split(" "));
    const [error = "", ...advice] = stderr.trim().split("\n");
    expect(stdout, line).toBe("");
    expect(code, line).not.toBe(0);
    expect(error, line).toMatch(words);
    expect(advice.join("\n"), line).toMatch(/^(.*'skep .*)?$/);
  }
});

test("a follower forwards the request to the leader", async () => {
  const follower = await start("host-b");
  await joinAsManager(follower, skepd);
  await expectManagers([skepd, follower]);
  await expectNodes(skepd, ["Leader host-a Ready", "Reachable host-b Ready"]);
  await skepd.skep.output([...CREATE, "--name", "api", ...SLEEP]);
  await running("api", 1);
  const explain = ["service", "explain", "--format", "{{.Name}} {{.FromLeader}}", "api"];
  expect(await follower.skep.output(explain)).toBe("api true");
  const plan = ["service", "plan", "update", "--format", "{{.Totals.Created}}", "--force", "api"];
  expect(await follower.skep.output(plan)).toBe("1");
});
