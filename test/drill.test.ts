// `skep drill` against the real API, and the refusals of an isolation. `test/nightly/drill` has live drills.
import type { RequestListener } from "node:http";

import { Type } from "@sinclair/typebox";
import { afterEach, beforeEach, expect, test } from "vitest";

import { planRouter } from "../manager/features/routes/router-service.js";
import { Loss } from "../shared/docker-api/drill.js";
import { checkShape } from "../shared/docker-api/validate.js";
import type { ServiceId } from "../shared/model/ids.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { Isolator } from "../worker/drill/isolator.js";
import type { ApiFixture } from "./setup/api-fixture.js";
import { testLogger } from "./setup/bug-watch.js";
import { container, DrillFixture, idOf, mounting } from "./setup/drill-fixture.js";
import { runSkep } from "./setup/run-skep.js";

let api: ApiFixture;
let cluster: DrillFixture;
const skep = (...words: string[]) => runSkep(["drill", ...words], api);
const isolate = (node: string, seconds = 5) =>
  api.post(`/skep/v1/nodes/${node}/isolate`, { Duration: seconds * 1e9 });

beforeEach(async () => {
  cluster = await DrillFixture.start();
  ({ api } = cluster);
  await cluster.setVolumes("b1", { data: "db.1", old: "" });
  const Placement = { Constraints: ["node.labels.zone==a"] };
  await run("web", ["a1", "a2"], { Placement });
  await run("api", ["a1"], { Resources: { Reservations: { NanoCPUs: 1e9 } } });
  await run("big", ["a2"], { Placement, Resources: { Reservations: { NanoCPUs: 2e9 } } });
  await run("db", ["b1"], mounting("volume", "data"));
});

afterEach(async () => {
  await api[Symbol.asyncDispose]();
});

const run = (name: string, hosts: readonly string[], template: object) =>
  cluster.run(name, hosts, template, { "skep.route": `${name}.test:80` });

test("it says for each node what happens, and changes nothing", async () => {
  const hash = api.store.stateHash();
  expect(await skep()).toMatchInlineSnapshot(`
    {
      "status": 1,
      "stderr": "",
      "stdout": "If a1 is lost: returns after about 7 s
      api returns after about 7 s: it starts on b1 (3 s to notice, 4 s to start)
      api.1 moves to b1, web.1 moves to a2

    If a2 is lost: stays down
      big stays down: big.1 finds no node
      big.1 waits: no suitable node (1 node not available for new tasks; missing network plugin on 1 node; scheduling constraints not satisfied on 1 node; insufficient resources on 1 node)
        a1 lacks 1 CPU
        b1 lacks label zone=a (it has zone=b)
        manager1 lacks network plugin overlay; lacks label zone=a
      web.2 moves to a1
      lost routes: https://big.test

    If b1 is lost: stays down
      db stays down: db.1 waits for b1, which has its volume data (no backup)
      lost routes: https://db.test
      lost volumes that are not in use: old

    If manager1 is lost: survives

    Remedies:
      big: add a host that fits, or relax its placement or reservations (\`skep docs task-details placement\`)
      db: give its volumes \`x-standby: true\`, so that it starts on another host, and loses only its last seconds of writes (\`skep docs standbys\`); or replicate the data: \`skep add postgres\` for PostgreSQL (\`skep docs database\`), or a bucket or a share for files (\`skep docs data\`); or let it return from a backup with recover_after (\`skep docs backups\`)
      api: if its program allows it, give it at least 2 replicas on different hosts

    STACK        WITHOUT   VERDICT
    (no stack)   a2, b1    stays down

    Overall: stays down. The drill fails for a2, b1. Nothing was changed.
    ",
    }
  `);
  expect(api.store.stateHash()).toBe(hash);
  expect(await skep("a1")).toMatchObject({ status: 0 });
});

test("the nodes of a zone are lost together, and the others alone", async () => {
  const { status, stdout } = await skep("--label=zone", "--format=json");
  const losses = JSON.parse(stdout) as Loss[];
  expect([status, checkShape(Type.Array(Loss), losses).ok]).toEqual([1, true]);
  expect(losses.map(({ Name, Nodes }) => `${Name}: ${String(Nodes)}`)).toEqual([
    "manager1: manager1",
    "zone=a: a1,a2",
    "zone=b: b1",
  ]);
  expect((await skep("--label=zone=a", "--verbose")).stdout).toMatchInlineSnapshot(`
    "If zone=a (a1, a2) is lost: stays down
      api stays down: api.1 is lost, and the managers cannot replace it without a quorum
      big stays down: big.1 is lost, and the managers cannot replace it without a quorum
      the quorum stays down: 1 of 3 managers left, 2 needed
      web stays down: web.1 is lost, and the managers cannot replace it without a quorum
      the managers lose their quorum: 1 of 3 left, 2 needed
      api.1 is not replaced: the managers cannot replace it without a quorum
      big.1 is not replaced: the managers cannot replace it without a quorum
      web.1 is not replaced: the managers cannot replace it without a quorum
      web.2 is not replaced: the managers cannot replace it without a quorum
      service api has no task left
      service big has no task left
      service web has no task left
      route https://api.test is lost: no task of api is left
      route https://big.test is lost: no task of big is left
      route https://web.test is lost: no task of web is left

    Remedies:
      api, big, the quorum, web: have at least three reachable managers, of which most are left after a loss: \`skep node promote NODE\` (\`skep docs host-details managers-and-the-quorum\`)

    STACK        WITHOUT   VERDICT
    (no stack)   zone=a    stays down

    Overall: stays down. The drill fails for zone=a. Nothing was changed.
    "
  `);
});

test("routes are lost with the last router", async () => {
  await api.store.update((tx) => tx.apply(planRouter(tx.view, "router" as ServiceId, tx.atMs)!));
  const status = { state: "running", atMs: 0, message: "" } as const;
  for (const node of ["a1", "a2", "b1"])
    await runSkep(["node", "update", "--availability=pause", node], api);
  await api.addTask("skep-router", { slot: 0, nodeId: api.managerId, status });
  expect(await skep("manager1")).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/skep-router stays down[^]*lost routes: .*web\.test/),
  });
});

/** The volume `data` has a backup from three hours ago, and its service these further settings. */
async function backUp(Labels: object, Constraints: readonly string[] = []): Promise<void> {
  const { Spec, Version } = await api.inspect("/services/db");
  const TaskTemplate = { ...(Spec["TaskTemplate"] as object), Placement: { Constraints } };
  const spec = { ...Spec, Labels: { ...(Spec["Labels"] as object), ...Labels }, TaskTemplate };
  expect((await api.post(`/services/db/update?version=${Version.Index}`, spec)).status).toBe(200);
  await cluster.backUp();
}

const RECOVERS = { "skep.backup.data.recover_after": "2m" };

test.each([
  [{}, [], 1, /db\.1 waits for its host[^]*its last backup is 3 hours old\n/],
  [RECOVERS, [], 1, /starts on a1 from a backup[^]*a1 after 2 minutes[^]*db\.test is interrupted/],
  [RECOVERS, ["node.hostname==b1"], 1, /recovery would fail: no node can take the volume data/],
])("a volume with a backup, %j and the constraints %j", async (labels, rules, status, text) => {
  await backUp(labels, rules);
  expect(await skep("b1", "--verbose")).toMatchObject({
    status,
    stdout: expect.stringMatching(text),
  });
});

test.each([
  [[], /is 3h\w* old; it is restored on another node once/],
  [["node.hostname==b1"], /"data" is not recovered: no node can take[^]*skep backup restore data/],
])("with the constraints %j, explain agrees once the host is lost", async (rules, text) => {
  await backUp(RECOVERS, rules);
  const status = { state: "down", message: "", address: "" } as const;
  await api.store.update((tx) => tx.apply({ kind: "observe-node", nodeId: idOf("b1"), status }));
  expect((await runSkep(["service", "explain", "db"], api)).stdout).toMatch(text);
});

test("an isolation ends well before a volume would be recovered", async () => {
  await backUp(RECOVERS);
  expect((await isolate("b1", 60)).text).toContain("data might be replaced by its last backup");
  expect((await isolate("b1", 50)).status).toBe(204);
});

test.each([
  ["c1", "node c1 not found"],
  ["--label=rack", 'no node that is up has the label "rack"'],
  ["--format=yaml", "it must be text or json"],
  ["--yes a1", "--yes needs --live"],
  ["--live", "exactly one node"],
  ["--live a1 a2", "exactly one node"],
  ["--live a1 --url=shop.test", "begins with http:// or https://"],
  ["--live a1 --keep-port=0", "a port is a number from 1 to 65535"],
  ["--live a1 --duration=1s", "a drill must last from 5 seconds to 10 minutes"],
  ["--live a1", "Without a terminal, a live drill needs --yes."],
])("skep drill %s is refused", async (line, message) => {
  const { status, stderr } = await skep(...line.split(" "));
  expect(stderr).toContain(message);
  expect(status).not.toBe(0);
});

test("of two isolations at the same time, one is refused", async () => {
  const answers = await Promise.all([isolate("a1"), isolate("b1")]);
  expect(answers.map(({ text }) => text).sort()).toEqual([
    "",
    expect.stringMatching(/cannot isolate \w+: the drill of \w+ lasts for \d+ s more/),
  ]);
});

test("an isolation must leave the quorum", async () => {
  api.members[0] = { ...api.members[0]!, reachability: "unreachable" };
  expect((await isolate("b1")).text).toContain("lose their quorum: 1 of 3 would be left");
  expect((await isolate("manager1")).status).toBe(204);
});

test("a host with several nodes is not isolated", async () => {
  await api.addNode("twin");
  expect((await isolate("twin")).text).toContain("manager1 has the same address");
});

const withoutNetwork = { kernel: undefined, probePort: 0, clock: systemClock, logger: testLogger };

test.each<[string, RequestListener]>([
  ["its release of Skep has no drills", (_request, response) => response.writeHead(403).end()],
  ["a live drill needs Docker, root", (...both) => new Isolator(withoutNetwork).handle(...both)],
])("a refusal of the agent leaves the next drill free: %s", async (reason, refusing) => {
  const accepting = cluster.agent;
  cluster.agent = refusing;
  expect((await skep("--live", "--yes", "a1")).stderr).toContain(`cannot isolate a1: ${reason}`);
  expect((await isolate("a1")).text).toContain(reason);
  cluster.agent = accepting;
  expect((await isolate("b1")).status).toBe(204);
});

test("no second isolation follows one whose agent has not answered", async () => {
  cluster.agent = ({ socket }) => socket.end();
  expect((await isolate("a1")).text).toContain("may be isolated");
  expect((await isolate("b1")).text).toContain("the drill of a1 lasts");
});

test.each([
  [200, "2 s to start"],
  [404, "89 s to start"],
])("a wait for a host is no part of a start, if the engine answers %i", async (code, text) => {
  await api.create("late", { TaskTemplate: container({}) });
  const id = await api.addTask("late", { slot: 1, nodeId: idOf("a1") });
  const atMs = api.store.committed.task(id)!.createdAtMs + 89_000;
  await cluster.report("late", "a1", { atMs, container: { containerId: "c", pid: 1 } });
  const State = { StartedAt: new Date(atMs - 2_000).toISOString() };
  cluster.agent = (_request, response) => response.writeHead(code).end(JSON.stringify({ State }));
  expect((await skep("a1")).stdout).toMatch(new RegExp(`late .*to notice, ${text}`));
});
