import { expect, test } from "vitest";

import type { Node } from "../../../shared/docker-api/node-spec.js";
import { sampleFacts } from "../../../test/samples/host-facts.js";
import {
  abandonedNodes,
  formatProblems,
  HOSTS_LABEL,
  membershipProblems,
  planSetUp,
  type SeenHost,
} from "./plan-set-up.js";

const INSTALLED = { docker: "1.41", skep: "0.3.0", group: "yes" };
const fresh = (name: string, changes = {}): SeenHost => ({
  facts: sampleFacts(name, changes),
  nodeId: undefined,
});
const member = (name: string): SeenHost => ({
  facts: sampleFacts(name, INSTALLED),
  nodeId: `id-${name}`,
});
const outside = (name: string): SeenHost => ({ ...member(name), nodeId: "" });

function clusterOf(names: string, createdFor = "") {
  const nodes = names
    .split(",")
    .map(
      (name) =>
        ({ ID: `id-${name}`, Spec: { Role: "manager" }, Description: { Hostname: name } }) as Node,
    );
  return { id: "c1", labels: { [HOSTS_LABEL]: createdFor }, nodes };
}

test("the first three fresh hosts become managers", () => {
  const steps = planSetUp(
    ["a", "b", "c", "d"].map((name) => fresh(name)),
    undefined,
  );
  expect(steps[0]).toEqual(["install-docker", "install-skep", "grant-access", "create"]);
  expect(steps.slice(1).map((one) => one.at(-1))).toEqual([
    "join-as-manager",
    "join-as-manager",
    "join-as-worker",
  ]);
  expect(planSetUp([outside("a"), outside("b")], undefined, 1)).toEqual([
    ["create"],
    ["join-as-worker"],
  ]);
});

test("only what is missing is planned", () => {
  const hosts = [
    member("a"),
    outside("b"),
    fresh("c", { docker: "stopped", skep: "partial", group: "yes" }),
  ];
  expect(planSetUp(hosts, clusterOf("a"))).toEqual([
    [],
    ["join-as-manager"],
    ["start-docker", "install-skep", "join-as-manager"],
  ]);
});

test("the node that an interrupted join has left is no manager", () => {
  const left = { ID: "id-b", Spec: { Role: "manager" }, Description: {} } as Node;
  const cluster = { ...clusterOf("a,c"), nodes: [...clusterOf("a,c").nodes, left] };
  expect(planSetUp([outside("b")], cluster)).toEqual([["join-as-manager"]]);
  expect(abandonedNodes([outside("b")], cluster)).toEqual([left]);
  expect(abandonedNodes([member("b")], cluster)).toEqual([]);
});

test.each([
  ["all are members", [member("a"), member("b")], clusterOf("a,b,z"), []],
  ["it was created for them", [member("a"), fresh("b")], clusterOf("a", "a,b,c"), []],
  ["the user has chosen it", [member("a"), fresh("b")], clusterOf("a"), ["c1"]],
])("hosts are accepted for a cluster if %s", (_, hosts, cluster, knownIds) => {
  expect(membershipProblems(hosts, cluster, knownIds)).toEqual([]);
});

test.each([
  ["admin@a is in another cluster", [member("a"), fresh("b")], clusterOf("a", "a")],
  ["admin@b is in another cluster", [member("a"), member("b")], clusterOf("a", "a,b")],
  ["admin@b is in another cluster", [fresh("a"), member("b")], undefined],
  ["admin@b is in a Docker Swarm", [fresh("b", { swarm: "active" })], undefined],
  ["admin@b has the state of a cluster", [fresh("b", { state: "yes" })], undefined],
  [
    "admin@b has a skepd that needs attention: locked",
    [{ ...outside("b"), trouble: "locked" }],
    undefined,
  ],
  [
    "admin@b has the host name of the node id-b",
    [member("a"), fresh("b")],
    clusterOf("a,b", "a,b"),
  ],
])("%s", (problem, hosts, cluster) => {
  expect(membershipProblems(hosts, cluster, [])).toEqual([expect.stringContaining(problem)]);
});

test("a cluster with a later format of the state gets no earlier release", () => {
  const nodes = [{ Description: { Hostname: "a", Release: { StateFormat: 6 } } } as Node];
  expect(formatProblems({ ...clusterOf("a"), nodes }, 6)).toEqual([]);
  expect(formatProblems({ ...clusterOf("a"), nodes }, 5)).toEqual([
    expect.stringContaining("a has a later release"),
  ]);
});
