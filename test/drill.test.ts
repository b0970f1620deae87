// `skep drill` against the real API, and the refusals of an isolation. `test/release/drill` has live drills.
import { createServer, type RequestListener } from "node:http";
import { duplexPair } from "node:stream";

import { Type } from "@sinclair/typebox";
import { afterEach, beforeEach, expect, test } from "vitest";

import { planRouter } from "../manager/routes/router-service.js";
import { findVolume } from "../manager/volumes/core/read-volumes.js";
import { putRepository, putVolume } from "../manager/volumes/write-volumes.js";
import { HOUR_MS } from "../shared/core/time.js";
import { Loss } from "../shared/docker-api/drill.js";
import { checkShape } from "../shared/docker-api/validate.js";
import type { NodeId, ServiceId } from "../shared/model/ids.js";
import { systemClock } from "../shared/ports/system-clock.js";
import { STATE_FORMAT } from "../shared/rpc/state-format.js";
import { Isolator } from "../worker/isolation/isolator.js";
import { ApiFixture, TASK_TEMPLATE } from "./setup/api-fixture.js";
import { testLogger } from "./setup/bug-watch.js";
import { runSkep } from "./setup/run-skep.js";

let api: ApiFixture;
let agent: RequestListener;
/** These come after the random id of the manager. */
const idOf = (name: string) => name.padStart(25, "z") as NodeId;
const skep = (...words: string[]) => runSkep(["drill", ...words], api);
const isolate = (node: string, seconds = 5) =>
  api.post(`/skep/v1/nodes/${node}/isolate`, { Duration: seconds * 1e9 });

beforeEach(async () => {
  const open = () => {
    const [near, far] = duplexPair();
    createServer(agent).emit("connection", far);
    return Promise.resolve(near);
  };
  agent = (_request, response) => response.end("{}");
  api = await ApiFixture.start({ tunnels: { open } });
  for (const [at, name] of ["a1", "a2", "b1"].entries()) {
    const nodeId = await api.addNode(name, { Labels: { zone: name.charAt(0) } }, idOf(name));
    const { description, status } = api.store.committed.node(nodeId)!;
    await api.store.update((tx) =>
      tx.apply({
        kind: "observe-node",
        nodeId,
        status: { ...status, address: `192.0.2.${at}` },
        description: {
          ...description,
          Release: { StateFormat: STATE_FORMAT },
          Engine: { Plugins: [{ Type: "Network", Name: "overlay" }] },
          Volumes: name === "b1" ? { data: "db.1", old: "" } : {},
          VolumeDetails: name === "b1" ? { data: { ID: "1" }, old: { ID: "2" } } : {},
        },
      }),
    );
    const names = { memberId: name, nodeId, hostname: name, address: name };
    api.members.push({ ...names, role: "follower", reachability: "reachable" });
  }
  const Mounts = [{ Type: "volume", Source: "data", Target: "/data" }];
  const Placement = { Constraints: ["node.labels.zone==a"] };
  await run("web", ["a1", "a2"], { Placement });
  await run("api", ["a1"], { Resources: { Reservations: { NanoCPUs: 1e9 } } });
  await run("big", ["a2"], { Placement, Resources: { Reservations: { NanoCPUs: 2e9 } } });
  await run("db", ["b1"], { ContainerSpec: { ...TASK_TEMPLATE.ContainerSpec, Mounts } });
});

afterEach(async () => {
  await api[Symbol.asyncDispose]();
});

async function run(name: string, hosts: readonly string[], template: object): Promise<void> {
  const Mode = { Replicated: { Replicas: hosts.length } };
  await api.create(name, {
    Labels: { "skep.route": `${name}.test:80` },
    Mode,
    TaskTemplate: { ...TASK_TEMPLATE, ...template },
  });
  const status = { state: "running", atMs: 0, message: "" } as const;
  for (const [at, host] of hosts.entries())
    await api.addTask(name, { slot: at + 1, nodeId: idOf(host), status });
}

test("it says for each node what happens, and changes nothing", async () => {
  const hash = api.store.stateHash();
  expect(await skep()).toMatchInlineSnapshot(`
    {
      "status": 1,
      "stderr": "",
      "stdout": "If a1 is lost, everything survives:
      the managers keep their quorum: 2 of 3 left, 2 needed
      api.1 moves to b1
      web.1 moves to a2
      route https://api.test is interrupted: all tasks of api must start elsewhere

    If a2 is lost, NOT everything survives:
      the managers keep their quorum: 2 of 3 left, 2 needed
      web.2 moves to a1
      big.1 waits: no suitable node (1 node not available for new tasks; missing network plugin on 1 node; scheduling constraints not satisfied on 1 node; insufficient resources on 1 node)
        a1 lacks 1 CPU
        b1 lacks label zone=a (it has zone=b)
        manager1 lacks network plugin overlay; lacks label zone=a
      service big has no task left
      route https://big.test is lost: no task of big is left

    If b1 is lost, NOT everything survives:
      the managers keep their quorum: 2 of 3 left, 2 needed
      db.1 waits for its host: volume "data" is on node b1, which is down
      service db has no task left
      volume data on b1 is lost (used by db.1); it has no backup
      volume old on b1 is lost (not in use); it has no backup
      route https://db.test is lost: no task of db is left

    If manager1 is lost, everything survives:
      the managers keep their quorum: 3 of 3 left, 2 needed

    Not everything survives the loss of a2, or of b1. Nothing was changed.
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
  expect((await skep("--label=zone=a")).stdout).toMatchInlineSnapshot(`
    "If zone=a (a1, a2) is lost, NOT everything survives:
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

    Not everything survives the loss of zone=a. Nothing was changed.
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
    stdout: expect.stringContaining("route https://web.test is lost: no router is left"),
  });
});

/** The volume `data` has a backup from three hours ago, and its service these further settings. */
async function backUp(Labels: object, Constraints: readonly string[] = []): Promise<void> {
  const { Spec, Version } = await api.inspect("/services/db");
  const TaskTemplate = { ...(Spec["TaskTemplate"] as object), Placement: { Constraints } };
  const spec = { ...Spec, Labels: { ...(Spec["Labels"] as object), ...Labels }, TaskTemplate };
  expect((await api.post(`/services/db/update?version=${Version.Index}`, spec)).status).toBe(200);
  await api.store.update((tx) => {
    const { atMs, view } = tx;
    const settings = { repository: "/backups", image: "restic", schedule: "", keep: "all" };
    const lastGoodMs = atMs - 3 * HOUR_MS;
    const volume = findVolume(view, "data")!;
    const { lineage } = volume.copies[0]!;
    const snapshots = [
      { id: "a1b2c3d4", lineage, atMs: lastGoodMs, content: "files" as const, bytes: 1 },
    ];
    putRepository(tx, { settings, backups: volume.backups });
    putVolume(tx, { ...volume, backups: { ...volume.backups, snapshots, lastGoodMs } });
  });
}

const RECOVERS = { "skep.backup.data.recover_after": "2m" };

test.each([
  [{}, [], 1, /db\.1 waits for its host[^]*its last backup is 3 hours old\n/],
  [RECOVERS, [], 0, /starts on a1 from a backup[^]*a1 after 2 minutes[^]*db\.test is interrupted/],
  [RECOVERS, ["node.hostname==b1"], 1, /recovery would fail: no node can take the volume data/],
])("a volume with a backup, %j and the constraints %j", async (labels, rules, status, text) => {
  await backUp(labels, rules);
  expect(await skep("b1")).toMatchObject({ status, stdout: expect.stringMatching(text) });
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
  const accepting = agent;
  agent = refusing;
  expect((await skep("--live", "--yes", "a1")).stderr).toContain(`cannot isolate a1: ${reason}`);
  expect((await isolate("a1")).text).toContain(reason);
  agent = accepting;
  expect((await isolate("b1")).status).toBe(204);
});

test("no second isolation follows one whose agent has not answered", async () => {
  agent = ({ socket }) => socket.end();
  expect((await isolate("a1")).text).toContain("may be isolated");
  expect((await isolate("b1")).text).toContain("the drill of a1 lasts");
});
