/** What a client gets from a manager that has no quorum, and how soon. */
import type { FastifyRequest } from "fastify";
import { expect, test } from "vitest";

import { NoLeaderError } from "../../../shared/errors/cluster-error.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import type { UnaryMethod } from "../../../shared/rpc/rpc-method.js";
import type { IdentitySource } from "../../../shared/rpc/tls-identity.js";
import { sampleNode } from "../../../test/samples/objects.js";
import { type ApiContext, readCommitted } from "../../api/api-context.js";
import { forward } from "../../api/forwarding.js";
import { ManagerList } from "../../consensus/membership/manager-list.js";
import type { MemberId } from "../../raft/core/member-id.js";
import { NO_MEMBERS } from "../../raft/core/membership.js";
import type { RaftStatus } from "../../raft/core/node.js";
import type { StoreReader } from "../../store/store-access.js";
import { LeaderClient } from "./leader-client.js";

const MEMBERS = ["1", "2", "3", "4", "5"] as MemberId[];

/** The first of five managers, which reaches the first `reachable` of them. */
function managerList(
  clock: ManualClock,
  reachable: number,
  voters = MEMBERS,
  leader?: MemberId,
): ManagerList {
  const nodes = MEMBERS.map((memberId) => ({
    ...sampleNode({ id: `host${memberId}` }),
    manager: { memberId, address: `10.0.0.${memberId}:2377` },
  }));
  const membership = { ...NO_MEMBERS, voters };
  return new ManagerList({
    store: { committed: { nodes: () => nodes } } as unknown as StoreReader,
    self: MEMBERS[0]!,
    others: [],
    status: () => ({ membership, leader }) as unknown as RaftStatus,
    linkState: (member) => (MEMBERS.indexOf(member) < reachable ? "up" : undefined),
    catchUp: () => Promise.resolve(false),
    clock,
  });
}

function read(clock: ManualClock, managers: ManagerList, electionTimeoutMs = 500) {
  const manager = {
    electionTimeoutMs,
    whyUnavailable: () => managers.whyUnavailable(),
    hasLeader: managers.whyUnavailable().message.startsWith("The leader"),
    readIndex: (signal: AbortSignal) => clock.sleep(60_000, signal),
  };
  const context = { clock, host: { manager: () => manager } } as unknown as ApiContext;
  return readCommitted(context, () => "read");
}

function write(clock: ManualClock, managers: ManagerList): Promise<unknown> {
  const client = new LeaderClient({
    identity: {} as IdentitySource,
    clock,
    leader: () => undefined,
    whyUnavailable: () => managers.whyUnavailable(),
  });
  return client.call({
    method: {} as UnaryMethod<string, string>,
    request: "write",
    handleLocally: () => Promise.resolve("written"),
    idempotent: "yes",
  });
}

test.each([
  ["read", read],
  ["write", write],
])("a %s fails after five seconds, with the managers that are missing", async (_name, send) => {
  const clock = new ManualClock();
  let outcome: unknown = "waiting";
  const settle = (result: unknown): void => void (outcome = result);
  send(clock, managerList(clock, 2)).then(settle, settle);
  await clock.advance(4_900);
  expect(outcome).toBe("waiting");
  await clock.advance(100);
  expect(outcome).toBeInstanceOf(NoLeaderError);
  expect((outcome as Error).message).toBe(
    "The swarm does not have a leader. It's possible that too few managers are online: " +
      "of 5 managers 2 can be reached from here, and 3 are needed. " +
      "Missing: host3 (10.0.0.3:2377), host4 (10.0.0.4:2377), host5 (10.0.0.5:2377). " +
      "Make sure more than half of the managers are online.",
  );
});

test("with a majority within reach, the error names the election instead", () => {
  expect(managerList(new ManualClock(), 3).whyUnavailable().message).toBe(
    "The swarm does not have a leader. One is being elected; try again",
  );
});

test("a manager that does not know the others yet says that it is joining", () => {
  expect(managerList(new ManualClock(), 0, []).whyUnavailable().message).toBe(
    "This manager is still joining the swarm; try again",
  );
});

test("a read waits 20 s for a leader that is slow, and the error names it", async () => {
  const clock = new ManualClock();
  let outcome: unknown = "waiting";
  const settle = (result: unknown): void => void (outcome = result);
  read(clock, managerList(clock, 3, MEMBERS, MEMBERS[1])).then(settle, settle);
  await clock.advance(19_900);
  expect(outcome).toBe("waiting");
  await clock.advance(100);
  expect((outcome as Error).message).toBe(
    "The leader of the swarm, host2 (10.0.0.2:2377), has not answered in time; try again",
  );
});

test.each([
  { electionTimeoutMs: 500, waitMs: 5_000 },
  { electionTimeoutMs: 8_000, waitMs: 20_000 },
  { electionTimeoutMs: 60_000, waitMs: 25_000 },
])(
  "with an election timeout of $electionTimeoutMs ms, requests wait $waitMs ms for a leader",
  async ({ electionTimeoutMs, waitMs }) => {
    const clock = new ManualClock();
    const manager = { electionTimeoutMs, forward: (_: unknown, timeoutMs: number) => timeoutMs };
    const context = { clock, host: { manager: () => manager } } as unknown as ApiContext;
    expect(await forward({ headers: {} } as FastifyRequest, context)).toBe(waitMs);

    const failedAtMs = read(clock, managerList(clock, 3), electionTimeoutMs).catch(() =>
      clock.nowMs(),
    );
    const beganMs = clock.nowMs();
    await clock.advance(30_000);
    expect(await failedAtMs).toBe(beganMs + waitMs);
  },
);
