import { expect, test } from "vitest";

import type { ClusterId, NodeId } from "../../../shared/model/ids.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import type { CertifiedNode } from "../../../shared/rpc/tls-identity.js";
import type { MemberId } from "../../raft/core/member-id.js";
import { NO_MEMBERS } from "../../raft/core/membership.js";
import type { RaftStatus } from "../../raft/core/node.js";
import type { StoreReader } from "../../store/store-access.js";
import { ManagerList } from "./manager-list.js";

const caller: CertifiedNode = {
  nodeId: "caller" as NodeId,
  role: "manager",
  clusterId: "c1" as ClusterId,
  validFromMs: 0,
  validUntilMs: Infinity,
};

interface State {
  readonly sequence: number;
  /** Member id by node. */
  readonly members: Readonly<Record<string, string>>;
}

/** @param later the state once this manager has caught up; undefined if it cannot. */
function listWith(now: State, later?: State, clock = new ManualClock()): ManagerList {
  let state = now;
  const store = {
    get committed() {
      const { members, sequence } = state;
      const nodes = Object.entries(members).map(([id, memberId]) => ({
        id,
        manager: { memberId },
      }));
      const node = (nodeId: string): object | undefined => nodes.find(({ id }) => id === nodeId);
      return { sequence, node, nodes: () => nodes, cluster: () => ({ epoch: 1 }) };
    },
  } as unknown as StoreReader;
  return new ManagerList({
    store,
    self: "1.1" as MemberId,
    others: [],
    status: () => ({ membership: NO_MEMBERS }) as RaftStatus,
    linkState: () => undefined,
    catchUp: () => {
      state = later ?? state;
      return Promise.resolve(later !== undefined);
    },
    clock,
  });
}

const BEFORE: State = { sequence: 5, members: { first: "1.1" } };

test.each<[string, boolean, State, State | undefined]>([
  ["is that member", true, { sequence: 9, members: { caller: "1.7" } }, undefined],
  ["is another member", false, { sequence: 9, members: { other: "1.7" } }, undefined],
  ["joined a moment ago", true, BEFORE, { sequence: 9, members: { caller: "1.7" } }],
  ["invented the member", false, BEFORE, BEFORE],
  ["may bring the state that this manager lacks", true, BEFORE, undefined],
  // The receiver answers that it was removed.
  ["was removed", true, { sequence: 9, members: {} }, undefined],
])("a caller that %s may act for it: %s", async (_name, expected, now, later) => {
  expect(await listWith(now, later).mayActFor(caller, "1.7" as MemberId)).toBe(expected);
});

test("a manager is shown as locked while it is unreachable and repeats its report", async () => {
  const clock = new ManualClock();
  const managers = listWith(
    { sequence: 9, members: { self: "1.1", other: "1.2" } },
    undefined,
    clock,
  );
  const isLocked = (id: string): boolean | undefined =>
    managers.reachabilityOf(id as NodeId)?.locked;
  for (const id of ["self", "other", "invented"]) managers.reportLocked(id as NodeId);
  expect(["self", "other", "invented"].map(isLocked)).toEqual([undefined, true, undefined]);
  await clock.advance(20_000);
  expect(isLocked("other")).toBeUndefined();
});
