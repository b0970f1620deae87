// When a node takes the place of another one, and why not.
import { expect, test } from "vitest";

import type { NodeId } from "../../../../shared/model/ids.js";
import type { Node, NodeRole, NodeState } from "../../../../shared/model/node.js";
import type { MemberId } from "../../../raft/core/member-id.js";
import { planReplacement, type ReplacementStep, type ReplacementView } from "./plan-replacement.js";

interface Sample {
  readonly state?: NodeState;
  readonly role?: NodeRole;
  /** Its member of the Raft group; default: none. */
  readonly member?: string;
  readonly replaces?: string;
  readonly createdAtMs?: number;
  /** `undefined`: it has never connected. */
  readonly hostname?: string | undefined;
}

function node(name: string, sample: Sample = {}): Node {
  const { createdAtMs = 0, member, replaces, role = "worker", state = "ready" } = sample;
  const Hostname = "hostname" in sample ? sample.hostname : name;
  return {
    id: `id-${name}` as NodeId,
    version: 1,
    createdAtMs,
    updatedAtMs: 0,
    spec: { Role: role, Labels: replaces === undefined ? {} : { "skep.replaces": replaces } },
    status: { state, message: "", address: "" },
    ...(Hostname !== undefined && { description: { Hostname } }),
    ...(member !== undefined && { manager: { memberId: member, address: "" } }),
  };
}

const manager = (name: string, sample: Sample = {}): Node =>
  node(name, { role: "manager", member: name, ...sample });

const down = { state: "down" } as const;

/** @param reachable members that respond; all managers among the nodes vote */
function view(nodes: readonly Node[], reachable: string, nowMs = 1_000): ReplacementView {
  const voters = nodes.flatMap(({ manager: member }) => member?.memberId ?? []) as MemberId[];
  const reachableVoters = voters.filter((member) => reachable.split(" ").includes(member));
  return { nodes, voters, reachableVoters, nowMs };
}

const wait = (reason?: string): unknown => ({ kind: "wait", ...(reason && { reason }) });
const act = (kind: "demote" | "remove", former: Node): ReplacementStep => ({ kind, former });

const [b, c] = [node("b", down), manager("c", down)];
const demoted = node("c", { ...down, member: "c" });
const oldD = node("old-d", { ...down, hostname: "d" });
const liveD = node("other-d", { hostname: "d" });

test.each<[string, successor: Node, others: Node[], reachable: string, unknown]>([
  ["no label", node("d"), [b], "", undefined],
  ["a worker that is down", node("d", { replaces: "b" }), [b], "", act("remove", b)],
  ["by id", node("d", { replaces: "x, id-b" }), [b], "", act("remove", b)],
  ["it is gone", node("d", { replaces: "b" }), [node("a")], "", { kind: "done" }],
  ["it is up", node("d", { replaces: "a" }), [node("a")], "", wait("a is not down")],
  [
    "it is disconnected",
    node("d", { replaces: "a" }),
    [node("a", { state: "disconnected" })],
    "",
    wait("a is not down"),
  ],
  [
    "a node that never connected",
    node("d", { replaces: "id-a" }),
    [node("a", { state: "unknown", hostname: undefined })],
    "",
    act("remove", node("a", { state: "unknown", hostname: undefined })),
  ],
  ["the successor is down", node("d", { ...down, replaces: "b" }), [b], "", wait()],
  ["a manager", manager("d", { replaces: "c" }), [manager("a"), c], "a d", act("demote", c)],
  ["then it leaves the group", manager("d", { replaces: "c" }), [demoted], "d", wait()],
  [
    "the successor has no vote yet",
    node("d", { role: "manager", replaces: "c" }),
    [manager("a"), manager("b"), c],
    "a b",
    wait(),
  ],
  [
    "a worker does not replace a manager",
    node("d", { replaces: "c" }),
    [manager("a"), c],
    "a",
    wait("c is a manager, and this node a worker"),
  ],
  [
    "its agent is silent, but its manager responds",
    manager("d", { replaces: "c" }),
    [manager("a"), c],
    "a c d",
    wait("the manager on c still responds"),
  ],
  [
    "the others would lose their quorum",
    manager("d", { replaces: "c" }),
    [manager("a", down), manager("b", down), c],
    "d",
    wait(
      "can't remove member from the raft: this would result in a loss of quorum " +
        "(1 of the 3 managers that remain are up, 2 are needed)",
    ),
  ],
  ["the same name", node("d", { replaces: "d" }), [oldD], "", act("remove", oldD)],
  ["the same name, and not down yet", node("d", { replaces: "d" }), [oldD, liveD], "", wait()],
  [
    "a younger host of the same name",
    node("d", { replaces: "d" }),
    [node("young-d", { ...down, hostname: "d", createdAtMs: 1 })],
    "",
    { kind: "done" },
  ],
])("%s", (_, successor, others, reachable, expected) => {
  expect(planReplacement(successor, view([...others, successor], reachable))).toEqual(expected);
});

test("hosts that share a name do not replace each other", () => {
  const successor = node("d", { replaces: "d" });
  const later = view([oldD, liveD, successor], "", 61_000);
  expect(planReplacement(successor, later)).toEqual({ kind: "done" });
});
