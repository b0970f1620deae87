import { expect, test } from "vitest";

import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import type { MemberId } from "./core/member-id.js";
import { SAFE_VARIANT } from "./core/member-state.js";
import { NO_MEMBERS } from "./core/membership.js";
import { RaftNode } from "./core/node.js";
import { ProposalQueue } from "./proposal-queue.js";
import { APPLYING_BYTES, DEFAULT_LIMITS, DEFAULT_TICKS } from "./raft-options.js";
import { ReadyLoop } from "./ready-loop.js";

const [ME, OTHER] = ["m1", "m2"] as [MemberId, MemberId];

function leaderOfTwo(): RaftNode {
  const start = { term: 0, index: 0 };
  const node = new RaftNode({
    ...DEFAULT_TICKS,
    id: ME,
    random: seededRandom("loop"),
    variant: { ...SAFE_VARIANT, preVote: false },
    limits: DEFAULT_LIMITS,
    latestSnapshot: () => undefined,
    apply: { upTo: "durable", bytes: APPLYING_BYTES },
    stored: {
      ...{ base: start, entries: [], commitIndex: 0, appliedIndex: 0 },
      hardState: { term: 0, vote: undefined },
      membership: { ...NO_MEMBERS, voters: [ME, OTHER] },
    },
  });
  node.campaign();
  const vote = { kind: "vote-reply", phase: "vote", granted: true, to: ME, term: 1 } as const;
  for (const from of [ME, OTHER]) node.step({ ...vote, committed: start, from });
  return node;
}

test.each([
  { lateMs: 0, expected: 3 },
  { lateMs: 1_000, expected: 6 },
])("six ticks that are $lateMs ms late send $expected heartbeats", async ({ expected, lateMs }) => {
  const clock = new ManualClock();
  let heartbeats = 0;
  const loop = new ReadyLoop({
    node: leaderOfTwo(),
    proposals: new ProposalQueue(),
    clock: {
      nowMs: () => clock.nowMs(),
      wallMs: () => clock.wallMs(),
      sleep: (delayMs, signal) => clock.sleep(delayMs, signal),
      after: (delayMs, callback) => clock.after(delayMs + lateMs, callback),
    },
    tickMs: DEFAULT_TICKS.tickMs,
    tickTiming: () => DEFAULT_TICKS,
    defer: (turn) => turn(),
    handle: ({ messages }) => {
      heartbeats += messages.filter(({ kind }) => kind === "heartbeat").length;
    },
    onFailed: (error) => expect.unreachable(String(error)),
  });
  loop.start();
  await clock.advance(6 * (DEFAULT_TICKS.tickMs + lateMs));
  expect(heartbeats).toBe(expected);
});
