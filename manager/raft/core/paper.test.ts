/** Rules of the Raft paper (Ongaro and Ousterhout 2014) that only rare coincidences exercise. */
import { describe, expect, test } from "vitest";

import { seededRandom } from "../../../shared/ports/random.js";
import type { MemberId } from "./member-id.js";
import { SAFE_VARIANT } from "./member-state.js";
import { type MemberChange, type MembershipChange, NO_MEMBERS } from "./membership.js";
import type { Entry, EntryId, Message } from "./message.js";
import { RaftNode } from "./node.js";
import type { Ready } from "./ready.js";

const [ME, ...OTHERS] = ["m1", "m2", "m3", "m4", "m5"] as MemberId[] as [MemberId, ...MemberId[]];
const MANY = 1_000_000;

function entry(index: number, term: number): Entry {
  return { kind: "data", index, term, data: new Uint8Array([index, term]) };
}

/** A member with these entries, of which the first is committed and applied. */
function member(entries: readonly Entry[], voters: MemberId[] = [ME, ...OTHERS]): RaftNode {
  const term = entries.at(-1)?.term ?? 0;
  return new RaftNode({
    id: ME,
    random: seededRandom("paper"),
    electionTicks: 10,
    heartbeatTicks: 1,
    variant: { ...SAFE_VARIANT, preVote: false },
    limits: {
      messageBytes: MANY,
      inFlight: { messages: MANY, bytes: MANY },
      uncommittedBytes: MANY,
    },
    latestSnapshot: () => undefined,
    apply: { upTo: "durable", bytes: MANY },
    stored: {
      base: { term: 0, index: 0 },
      entries,
      commitIndex: 1,
      appliedIndex: 1,
      hardState: { term, vote: undefined },
      membership: { ...NO_MEMBERS, voters },
    },
  });
}

/** Makes the write durable. */
function written(node: RaftNode, { write }: Ready): void {
  for (const message of write?.responses ?? []) if (message.to === ME) node.step(message);
  if (write?.receipt !== undefined) node.written(write.receipt);
}

function settle(node: RaftNode): void {
  while (node.hasReady) {
    const ready = node.takeReady();
    written(node, ready);
    node.applied(ready.apply);
  }
}

function accepted(from: MemberId, index: number, term: number): Message {
  return { kind: "append-accepted", index, from, to: ME, term };
}

/** The leader of term 2, which has committed and applied its first entry, at index 2. */
function leader(voters: MemberId[]): RaftNode {
  const node = member([entry(1, 1)], voters);
  const others = voters.filter((id) => id !== ME);
  node.campaign();
  settle(node);
  const vote = { kind: "vote-reply", phase: "vote", granted: true, to: ME, term: 2 } as const;
  for (const from of others) node.step({ ...vote, committed: { term: 1, index: 1 }, from });
  settle(node);
  for (const from of others) node.step(accepted(from, 2, 2));
  settle(node);
  return node;
}

function voteRequest(from: MemberId, last: EntryId): Message {
  const request = { kind: "vote-request", phase: "vote", cause: "timeout" } as const;
  return { ...request, last, committed: last, from, to: ME, term: last.term };
}

function change(...changes: MemberChange[]): MembershipChange {
  return { kind: "change", changes, joint: "if-needed" };
}

describe("5.4.2, figure 8", () => {
  test("an entry of an earlier term is committed only together with one of the current term", () => {
    const node = member([entry(1, 1), entry(2, 2)]);
    node.campaign();
    settle(node);
    const committed = { term: 1, index: 1 };
    for (const from of OTHERS.slice(0, 2)) {
      const vote = { kind: "vote-reply", phase: "vote", granted: true, committed } as const;
      node.step({ ...vote, from, to: ME, term: 3 });
    }
    settle(node);
    expect(node.status).toMatchObject({ role: "leader", term: 3, lastIndex: 3 });

    for (const from of OTHERS) node.step(accepted(from, 2, 3));
    expect(node.status.committedIndex).toBe(1);
    for (const from of OTHERS.slice(0, 2)) node.step(accepted(from, 3, 3));
    expect(node.status.committedIndex).toBe(3);
  });
});

describe("figure 2, RequestVote", () => {
  test("a vote within the current term is synced before it is sent", () => {
    const node = member([entry(1, 1)]);
    const from = OTHERS[0] as MemberId;
    node.step(voteRequest(from, { term: 1, index: 1 }));
    const { messages, write } = node.takeReady();
    expect(messages).toEqual([]);
    expect(write).toMatchObject({
      mustSync: true,
      hardState: { term: 1, vote: from },
      responses: [{ kind: "vote-reply", granted: true }],
    });
  });

  test("only the first candidate of a term gets the vote", () => {
    const node = member([entry(1, 1)]);
    for (const from of OTHERS.slice(0, 2)) node.step(voteRequest(from, { term: 1, index: 1 }));
    const { write } = node.takeReady();
    expect(write?.responses).toMatchObject([{ granted: true }, { granted: false }]);
  });
});

describe("thesis, 4, membership changes", () => {
  const [SECOND, THIRD, FOURTH] = OTHERS as [MemberId, MemberId, MemberId];

  test("a change is refused while another is not applied", () => {
    const node = leader([ME, SECOND]);
    const add = (id: MemberId) =>
      node.propose([{ kind: "membership", change: change({ kind: "add-voter", id }) }]);
    expect(add(THIRD).kind).toBe("appended");
    expect(add(FOURTH)).toEqual({ kind: "refused", why: "change-pending" });
  });

  test("two voters change only through a joint configuration", () => {
    const both = change({ kind: "add-voter", id: THIRD }, { kind: "add-voter", id: FOURTH });
    expect(leader([ME, SECOND]).applyMembership(both).outgoing).toEqual([ME, SECOND]);
  });

  test("an entry follows a change, and the copy of a learner does not commit it", () => {
    const node = leader([ME, SECOND]);
    node.applyMembership(change({ kind: "add-learner", id: THIRD }));
    settle(node);
    expect(node.changeBarrier).toEqual({ term: 2, index: 3 });
    node.step(accepted(THIRD, 3, 2));
    expect(node.status.committedIndex).toBe(2);
    node.step(accepted(SECOND, 3, 2));
    expect(node.status.committedIndex).toBe(3);
  });

  test("a member learns from a candidate what is committed, which may be a change", () => {
    const node = member([entry(1, 1), entry(2, 1)]);
    node.step(voteRequest(SECOND, { term: 1, index: 2 }));
    expect(node.status.committedIndex).toBe(2);
  });
});

describe("figure 2, AppendEntries", () => {
  test("an append is rejected if the previous entry has another term", () => {
    const node = member([entry(1, 1), entry(2, 1)]);
    const append = { kind: "append", previous: { term: 2, index: 2 }, commit: 3 } as const;
    node.step({ ...append, entries: [entry(3, 2)], from: OTHERS[0] as MemberId, to: ME, term: 2 });
    expect(node.status).toMatchObject({ lastIndex: 2, committedIndex: 1 });
    expect(node.takeReady().write?.responses).toMatchObject([{ kind: "append-rejected" }]);
  });

  test("an append commits no entry beyond those that it covers", () => {
    const node = member([entry(1, 1), entry(2, 1), entry(3, 1)]);
    const append = { kind: "append", previous: { term: 1, index: 2 }, entries: [] } as const;
    node.step({ ...append, commit: 9, from: OTHERS[0] as MemberId, to: ME, term: 2 });
    expect(node.status.committedIndex).toBe(2);
  });

  test("a write receipt does not cover entries that replaced the written ones", () => {
    const node = member([entry(1, 1)]);
    const from = OTHERS[0] as MemberId;
    const append = { kind: "append", previous: { term: 1, index: 1 }, from, to: ME } as const;
    node.step({ ...append, entries: [entry(2, 2)], commit: 1, term: 2 });
    const first = node.takeReady();
    node.step({ ...append, entries: [entry(2, 3)], commit: 2, term: 3 });
    const second = node.takeReady();
    expect(second.apply).toEqual([]);

    written(node, first);
    expect(node.hasReady).toBe(false);
    written(node, second);
    expect(node.takeReady().apply).toEqual([entry(2, 3)]);
  });
});

describe("thesis, 6.4, linearizable reads", () => {
  test("a sole voter serves no read before its term's first entry is committed", () => {
    const from = OTHERS[0] as MemberId;
    const node = member([entry(1, 1), entry(2, 1)], [ME]);
    node.campaign();
    const vote = node.takeReady();
    written(node, vote);
    expect(node.status).toMatchObject({ role: "leader", term: 2, committedIndex: 1 });

    // This member may have committed and acknowledged entry 2 before it restarted.
    node.read("own");
    node.step({ kind: "read-request", request: "theirs", from, to: ME, term: 0 });
    const early = node.takeReady();
    expect(early.reads).toEqual([]);
    expect(early.messages).toEqual([]);

    written(node, early);
    const { reads, messages } = node.takeReady();
    expect(reads).toEqual([{ request: "own", index: 3 }]);
    expect(messages).toEqual([
      { kind: "read-reply", request: "theirs", index: 3, from: ME, to: from, term: 2 },
    ]);
  });

  test("a removed leader serves no read until the only voter left confirms it", () => {
    const from = OTHERS[0] as MemberId;
    const node = leader([ME, from]);
    node.applyMembership(change({ kind: "remove", id: ME }));
    settle(node);
    expect(node.status).toMatchObject({ role: "leader", membership: { voters: [from] } });

    // The other member needs no vote to lead, and may have committed further entries.
    node.read("own");
    expect(node.takeReady().reads).toEqual([]);
    node.step({ kind: "heartbeat-reply", read: 1, from, to: ME, term: 2 });
    expect(node.takeReady().reads).toEqual([{ request: "own", index: 2 }]);
  });
});

test("new tick timing takes effect at once: a follower campaigns after the new timeout", () => {
  const follower = member([entry(1, 1)]);
  follower.setTickTiming({ electionTicks: 100, heartbeatTicks: 3 });
  for (let tick = 0; tick < 99; tick++) follower.tick();
  expect(follower.status.role).toBe("follower");
  follower.setTickTiming({ electionTicks: 10, heartbeatTicks: 3 });
  follower.tick();
  expect(follower.status.role).toBe("candidate");
});
