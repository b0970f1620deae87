// The verdicts of `skep drill`, against the real API.
import { once } from "node:events";
import { createServer } from "node:http";

import { afterEach, beforeEach, expect, test } from "vitest";

import { planRouter } from "../manager/features/routes/router-service.js";
import { HOUR_MS } from "../shared/core/time.js";
import type { Loss, StackSurvey } from "../shared/docker-api/drill.js";
import { MIN_AVAILABLE_LABEL } from "../shared/model/availability.js";
import type { ServiceId } from "../shared/model/ids.js";
import { STACK_LABEL } from "../shared/model/stack.js";
import { container, DrillFixture, HOSTS, mounting, SYNC_CHECK } from "./setup/drill-fixture.js";
import { runSkep } from "./setup/run-skep.js";

let cluster: DrillFixture;
const drill = (...words: string[]) => runSkep(["drill", ...words], cluster.api);
const answer = (status: number, text: RegExp) => ({ status, stdout: expect.stringMatching(text) });

beforeEach(async () => {
  cluster = await DrillFixture.start();
});

afterEach(async () => {
  await cluster.api[Symbol.asyncDispose]();
});

async function runDatabase(Labels = {}): Promise<void> {
  await cluster.setVolumes("b1", { data: "db.1" });
  await cluster.run("db", ["b1"], mounting("volume", "data"), Labels);
}

const RECOVERS = { "skep.backup.data.recover_after": "90s" };

test("members without a minimum are unchecked, and fail only a strict drill", async () => {
  await cluster.runMembers();
  expect(await drill("a1")).toMatchObject(answer(0, /db is unchecked: [^]*x-min-available: 2/));
  expect(await drill("a1", "--strict")).toMatchObject({ status: 1 });
});

test("a recovery is an outage that loses writes", async () => {
  await runDatabase(RECOVERS);
  await cluster.backUp();
  expect(await drill("b1")).toMatchObject(
    answer(1, /db returns after more than 97 s and loses 3 h of writes: .*2 MiB[^]*add postgres/),
  );
});

test("the folder of a bind mount does not move with its task", async () => {
  await cluster.run("web", ["a1"], mounting("bind", "/srv/uploads"));
  expect(await drill("a1")).toMatchObject(
    answer(0, /^If a1 is lost: unchecked[^]*web is unchecked: .*\/srv\/uploads[^]*skep docs data/),
  );
});

const NEEDS_TWO = { [MIN_AVAILABLE_LABEL]: "2" };
const REPLICATED = { "skep.volumes.replicated": "true" };
const SHOP = { [STACK_LABEL]: "shop" };
const SURVIVES = /^If \w+ is lost: survives/;
const RETURNS = /web returns after about 7 s: .*3 s to notice, 4 s to start/;

test.each([
  [{}, SYNC_CHECK, /db is unchecked: [^]*skep\.volumes\.replicated=true/],
  [REPLICATED, {}, /db is unchecked: .*no readiness check/],
  [REPLICATED, SYNC_CHECK, SURVIVES],
])(
  "volumes survive by a minimum only if declared replicated, and checked: %j %j",
  async (labels, check, text) => {
    await cluster.runMembers({ ...NEEDS_TWO, ...labels }, { Labels: check });
    expect(await drill("a1")).toMatchObject(answer(0, text));
  },
);

test("members survive by their minimum, and the change of the primary is named", async () => {
  await cluster.runMembers(NEEDS_TWO, { Labels: { ...SYNC_CHECK, "skep.primary.port": "8008" } });
  expect(await drill("a1")).toMatchObject(answer(0, /unchecked: even now it has no primary/));
  await cluster.report("db", "a1", { role: { claim: "primary", rank: 1 } });
  expect(await drill("a1", "--strict")).toMatchObject(answer(0, /needs 2; the primary db\.1 is/));
  expect(await drill("a2", "--strict")).toMatchObject(answer(0, /2 ready tasks, and needs 2\n/));
  cluster.api.members.pop();
  expect(await drill("a1")).toMatchObject(answer(1, /db stays down: without a quorum/));
});

test.each([
  ["lost", () => cluster.setState("b1", "down")],
  [
    "not ready",
    () => cluster.report("db", "b1", { notReady: { reason: "command", isOverdue: false } }),
  ],
])("a member that is %s counts against the minimum, also for a live drill", async (_, fail) => {
  const live = async (...flags: string[]) => (await drill("--live", "a1", ...flags)).stderr;
  await cluster.runMembers(NEEDS_TWO);
  expect(await live()).toContain("needs --yes");
  await fail();
  expect(await drill("a1")).toMatchObject(
    answer(1, /db stays down: .*lacks 1 even now[^]*explain db/),
  );
  expect(await live()).toContain("cannot isolate a1: service db needs 2 ready tasks, and has 2");
  expect((await cluster.api.post("/skep/v1/nodes/a1/isolate", { Duration: 5e9 })).text).toContain(
    "needs 2",
  );
  expect(await live("--ignore-min-available")).toContain("needs --yes");
});

test("a service that is down already does not survive the loss of another host", async () => {
  await runDatabase();
  await cluster.setState("b1", "down");
  expect(await drill("a1")).toMatchObject(answer(0, /db is unchecked: even now it has 0 ready/));
});

test.each([
  [{}, 1, /web is unchecked: .*web\.1 finds no node[^]*fails for a1/],
  [NEEDS_TWO, 0, SURVIVES],
])("a replica that finds no node, with %j", async (labels, status, text) => {
  const Placement = { MaxReplicas: 1, Constraints: ["node.hostname!=manager1"] };
  await cluster.run("web", HOSTS, { Placement }, labels);
  expect(await drill("a1")).toMatchObject(answer(status, text));
});

test("a recovery takes as long as the last verification, and uses no backup that failed one", async () => {
  await runDatabase({ ...RECOVERS, "skep.backup.data.schedule": "@every 1m" });
  const ended = { id: "1", startedAtMs: 0, endedAtMs: 15_000, message: "" };
  await cluster.backUp(({ snapshots: [newest], ...log }) => ({
    ...log,
    snapshots: [
      { ...newest!, check: "failed" },
      { ...newest!, atMs: newest!.atMs - 2 * HOUR_MS },
    ],
    history: [{ ...ended, operation: "verify", by: "user", result: "completed" }],
  }));
  expect(await drill("b1")).toMatchObject(
    answer(1, /about 112 s and loses 5 h .*15 s to restore.*grows to 5 h/),
  );
});

test("the time to notice follows the cluster's setting", async () => {
  await cluster.run("web", ["a1"]);
  await runSkep(["swarm", "update", "--silence-limit=20s"], cluster.api);
  expect(await drill("a1")).toMatchObject(answer(0, /web returns after about 24 s/));
});

test("a volume that does not stay is left behind", async () => {
  await runDatabase({ "skep.volumes.stay": "false" });
  expect(await drill("b1")).toMatchObject(answer(0, /7 s and loses the content of a volume/));
});

const driven = (Options: object, Labels = {}) =>
  mounting("volume", "files", { VolumeOptions: { DriverConfig: { Options }, Labels } });
const FOLDER = { type: "none", o: "bind", device: "/mnt/share/files" };
const nfs = (address: string) => driven({ type: "nfs", o: `addr=${address}`, device: ":/files" });

test.each([
  ["the engine's socket", ["a1"], mounting("bind", "/var/run/docker.sock"), 0, RETURNS],
  ["a folder to read", ["a1"], mounting("bind", "/srv", { ReadOnly: true }), 0, /reads \/srv/],
  ["a folder to read", HOSTS, mounting("bind", "/srv", { ReadOnly: true }), 0, SURVIVES],
  ["a folder to write", HOSTS, mounting("bind", "/srv"), 0, /unchecked: it writes to \/srv/],
  ["a folder as a volume", HOSTS, driven(FOLDER), 0, /unchecked: it writes to \/mnt/],
  ["a shared folder", HOSTS, driven(FOLDER, { "skep.shared": "true" }), 0, SURVIVES],
  ["a share", ["a1"], nfs("192.0.2.99"), 0, RETURNS],
  ["a share of the lost host", ["b1"], nfs("192.0.2.0"), 1, /stays down: 192\.0\.2\.0 serves/],
])("a service with %s on %j", async (_, hosts, template, status, text) => {
  await cluster.run("web", hosts, template);
  expect(await drill("a1")).toMatchObject(answer(status, text));
});

test("the folders of a global service belong to its hosts", async () => {
  await cluster.api.create("logs", {
    Mode: { Global: {} },
    TaskTemplate: mounting("bind", "/srv"),
  });
  for (const host of HOSTS) await cluster.start("logs", 0, host);
  expect(await drill("a1")).toMatchObject(answer(0, SURVIVES));
});

const DIGEST = `@sha256:${"a".repeat(64)}`;

test.each([
  ["app:1", "never", 404, 1, /stays down: \w+ lacks the image[^]*image push --from a1 app:1/],
  ["app:1", "never", 500, 0, /unchecked: \w+ may lack the image/],
  ["app:1", "never", 200, 0, RETURNS],
  ["app:1", "missing", 404, 0, /unchecked: \w+ lacks the image/],
  [`app:1${DIGEST}`, "missing", 404, 0, RETURNS],
  [`a1:5000/app:1${DIGEST}`, "missing", 404, 0, /unchecked: \w+ may lack the image/],
])(
  "the image %s with the policy %s, of which engines say %i",
  async (Image, pull, code, status, text) => {
    cluster.agent = (_request, response) => response.writeHead(code).end();
    await cluster.run("web", ["a1"], container({ Image, Labels: { "skep.option.pull": pull } }));
    expect(await drill("a1")).toMatchObject(answer(status, text));
  },
);

test("an image of the cluster that no manager has is unchecked", async () => {
  const lists = { names: ["app:1"], adminNames: [], blobs: [], platforms: [], holders: [] };
  const image = { id: DIGEST.slice(1), version: 0, createdAtMs: 0, updatedAtMs: 0, ...lists };
  await cluster.api.store.update((tx) => tx.apply({ kind: "put-image", image }));
  await cluster.run("web", ["a1"], container({ Image: "skep.internal/app:1" }));
  expect(await drill("a1")).toMatchObject(answer(0, /unchecked: no manager that is left has/));
});

test("the answer of an earlier release is unchecked, and keeps its details and its status", async () => {
  await runDatabase();
  const [loss] = (await cluster.api.get("/skep/v1/drill?node=b1")).json as Loss[];
  const body = JSON.stringify([
    { ...loss, Verdict: undefined, Stacks: undefined, Findings: undefined },
  ]);
  const socketPath = `${cluster.api.socketPath}.earlier`;
  await using earlier = createServer((_request, response) =>
    response.setHeader("Content-Type", "application/json").end(body),
  );
  await once(earlier.listen(socketPath), "listening");
  expect(await runSkep(["drill"], { socketPath })).toMatchObject(
    answer(1, /no verdicts yet[^]*db\.1 waits for its host[^]*skep cluster upgrade/),
  );
});

test("the names of routes are unchecked when a router is lost", async () => {
  await cluster.run("web", HOSTS, {}, { ...SHOP, "skep.route": "shop.test:80" });
  await cluster.run("other", HOSTS);
  await cluster.api.store.update((tx) => tx.apply(planRouter(tx.view, "r" as ServiceId, tx.atMs)!));
  for (const host of HOSTS) await cluster.start("skep-router", 0, host);
  expect(await drill("a1")).toMatchObject(
    answer(0, /DNS is unchecked[^]*\(no stack\) +a1 +survives\nshop +a1 +unchecked/),
  );
});

test("a service is down with those that it depends on", async () => {
  const needs = (Name: string, other: string, Condition = "service_started") => ({
    Name,
    DependsOn: [{ Name: other, Condition, Restarts: false }],
  });
  const Services = [
    needs("api", "db"),
    needs("web", "api"),
    needs("mail", "db", "service_completed_successfully"),
  ];
  const Source = { Dialect: "compose", Files: [], Profiles: [], Services };
  await cluster.api.post("/skep/v1/stacks/shop/deployments/a/begin", { Source });
  await runDatabase(SHOP);
  for (const { Name } of Services) await cluster.run(Name, ["a1"], {}, SHOP);
  await cluster.api.post("/skep/v1/stacks/shop/deployments/a/end", { Outcome: "succeeded" });
  const { stdout } = await drill("b1");
  expect(stdout).toContain("web stays down: it depends on db\n");
  expect(stdout).not.toContain("mail");
});

const survey = async () =>
  (await cluster.api.callAs("viewer", { path: "/skep/v1/drill/stacks" })).json as StackSurvey;

test("dashboards share one survey of the stacks", async () => {
  await runDatabase(SHOP);
  await cluster.run("web", HOSTS);
  const first = await survey();
  expect(first.Stacks).toMatchObject([
    { Name: "", Verdict: "survives", Findings: [] },
    {
      Name: "shop",
      Verdict: "stays-down",
      Losses: ["b1"],
      Findings: [{ Subject: "db", Loss: "b1" }],
    },
  ]);
  expect(await survey()).toEqual(first);
});

test("the hosts that a survey leaves out are unchecked", async () => {
  await cluster.run("web", HOSTS, container({ Image: `app${DIGEST}` }));
  for (let at = 0; at < 30; at++) await cluster.api.addNode(`n${at}`);
  expect((await survey()).Stacks).toMatchObject([
    { Verdict: "unchecked", Losses: ["2 more hosts"] },
  ]);
});
