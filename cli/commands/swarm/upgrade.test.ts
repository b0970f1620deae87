import { expect, test } from "vitest";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import type { RaftMemberReport } from "../../../shared/docker-api/raft-report.js";
import { SKEP_VERSION } from "../../../shared/skep-version.js";
import { FakeDaemon } from "../../../test/setup/fake-daemon.js";
import { runSkep, type SkepRun } from "../../../test/setup/run-skep.js";

type Host = Readonly<{
  name: string;
  manager?: Partial<RaftMemberReport>;
  release?: Node["Description"]["Release"];
  state?: "ready" | "disconnected" | "down";
  full?: string;
}>;

const NEW = { Version: SKEP_VERSION, StateFormat: 2 };

function nodeOf({ name, manager, release, state = "ready", full }: Host): object {
  return {
    ID: `id-${name}`,
    Description: {
      Hostname: name,
      ...(release && { Release: release }),
      ...(full && { Disk: { Full: full } }),
    },
    Spec: {},
    Status: { State: state },
    ...(manager && { ManagerStatus: { Leader: manager.role === "leader" } }),
  };
}

async function upgrade(hosts: readonly Host[], ...flags: readonly string[]): Promise<SkepRun> {
  const members = hosts.flatMap(({ name, manager }) =>
    manager === undefined
      ? []
      : [{ hostname: name, role: "follower", reachability: "reachable", match: 9_000, ...manager }],
  );
  await using daemon = await FakeDaemon.start({
    "GET /nodes": () => hosts.map(nodeOf),
    "GET /skep/v1/swarm/raft": () => ({ members }),
  });
  return await runSkep(["swarm", "upgrade", ...flags], { socketPath: daemon.socketPath });
}

const rows = ({ stdout }: SkepRun): string[] =>
  stdout
    .trim()
    .split("\n")
    .slice(1)
    .map((line) => line.split(/ {2,}/).join("|"));

test("managers come first, the leader last among them", async () => {
  const run = await upgrade(
    [
      { name: "host10" },
      { name: "host1", manager: { role: "leader" } },
      { name: "host2", manager: {}, release: NEW },
      { name: "host3", manager: {}, release: { ...NEW, StateFormat: 1 } },
      { name: "host9", release: NEW },
    ],
    "--check",
  );
  expect(run).toMatchObject({ status: 0, stderr: "" });
  expect(rows(run)).toEqual([
    `host2|Manager|Ready|${SKEP_VERSION}|Upgraded`,
    `host3|Manager|Ready|${SKEP_VERSION}|Next`,
    "host1|Leader|Ready|0.1.0|Later",
    `host9|Worker|Ready|${SKEP_VERSION}|Upgraded`,
    "host10|Worker|Ready|0.1.0|Later",
  ]);
});

test("a host that is down is not the next one", async () => {
  const run = await upgrade([
    { name: "host1", manager: { role: "leader" }, release: NEW },
    { name: "host2", state: "down" },
    { name: "host3" },
  ]);
  expect(rows(run).slice(1)).toEqual([
    "host2|Worker|Down|0.1.0|Later",
    "host3|Worker|Ready|0.1.0|Next",
  ]);
});

const LEADER: Host = { name: "host1", manager: { role: "leader" } };

test.each<[string, readonly Host[], string]>([
  [
    "an unreachable manager of three",
    [
      LEADER,
      { name: "host2", manager: { reachability: "unreachable" } },
      { name: "host3", manager: {} },
    ],
    "manager host2 is unreachable, and without one more manager the cluster would accept no changes: start it, or remove it with `skep node demote host2` and `skep node rm --force host2`",
  ],
  [
    "an unreachable manager of five",
    [
      LEADER,
      { name: "host2", manager: { reachability: "unreachable" } },
      ...["host3", "host4", "host5"].map((name) => ({ name, manager: {} })),
    ],
    "manager host2 is unreachable, and new features wait for it: start it, or remove it with `skep node demote host2` and `skep node rm --force host2`",
  ],
  [
    "no leader",
    [
      { name: "host1", manager: {} },
      { name: "host2", manager: { reachability: "unreachable" } },
    ],
    "the managers have no leader: start those that are stopped",
  ],
  [
    "a manager that joins",
    [LEADER, { name: "host2", manager: { role: "learner", match: 0 } }],
    "manager host2 is still receiving the state: wait until it has",
  ],
  [
    "a manager far behind",
    [LEADER, { name: "host2", manager: { match: 7_000 } }],
    "manager host2 is still receiving the state: wait until it has",
  ],
  [
    "a restarted manager that votes again, but whose agent has no session yet",
    [LEADER, { name: "host2", manager: {}, state: "disconnected" }],
    "host2 is disconnected: wait until it is ready",
  ],
  [
    "a worker that restarts",
    [LEADER, { name: "host2", state: "disconnected" }],
    "host2 is disconnected: wait until it is ready",
  ],
  [
    "a full disk",
    [LEADER, { name: "host2", full: "the disk of /data is more than 95% full" }],
    "host2: the disk of /data is more than 95% full; make room for the new release",
  ],
])("%s stands in the way", async (_name, hosts, message) => {
  expect(await upgrade(hosts, "--check")).toMatchObject({ status: 1, stderr: `${message}\n` });
  expect(await upgrade(hosts)).toMatchObject({ status: 0, stderr: `WARNING: ${message}\n` });
});
