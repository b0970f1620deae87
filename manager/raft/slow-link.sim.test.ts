/** Raft members with default settings, on links whose round trip exceeds the election timeout. */
import { describe, expect, test } from "vitest";

import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { LineStore } from "../../test/sim/line-store.js";
import { SimulatedDisk } from "../../test/sim/simulated-disk.js";
import type { MemberId } from "./core/member-id.js";
import type { Message } from "./core/message.js";
import { RaftMember } from "./raft-member.js";

const IDS = ["one", "two", "three"] as MemberId[];
const NEVER = new AbortController().signal;

class Group {
  readonly clock = new ManualClock();
  readonly members = new Map<MemberId, RaftMember>();
  roundTripMs = 0;
  /** These members neither send nor receive. */
  isolated: readonly MemberId[] = [];

  static async of(seed: number): Promise<Group> {
    const group = new Group();
    for (const id of IDS) await group.#add(id, seed);
    return group;
  }

  get leader(): RaftMember | undefined {
    return [...this.members.values()].find(
      ({ leadership, status }) =>
        leadership.kind === "leader" && !this.isolated.includes(status.id),
    );
  }

  /** Ends the term of the leader, and changes the round trip. */
  async interrupt(roundTripMs: number): Promise<void> {
    this.isolated = IDS;
    await this.clock.advance(3_000);
    this.roundTripMs = roundTripMs;
    this.isolated = [];
  }

  async electWithin(limitMs: number): Promise<RaftMember> {
    for (let ms = 0; ms < limitMs && this.leader === undefined; ms += 100)
      await this.clock.advance(100);
    expect(this.leader?.status.role).toBe("leader");
    return this.leader!;
  }

  async #add(id: MemberId, seed: number): Promise<void> {
    const { leader } = this;
    const member = await RaftMember.open({
      id,
      disk: new SimulatedDisk(),
      dir: "/raft",
      clock: this.clock,
      random: seededRandom(`${id} ${seed}`),
      logger: silentLogger,
      stateMachine: new LineStore(),
      peers: {
        send: (messages) => messages.forEach((message) => this.#send(message)),
        sendSnapshot: () => Promise.reject(new Error("the log is too short for a snapshot")),
      },
      beginning: leader === undefined ? "bootstrap" : "join",
      onFatal: (error) => expect.unreachable(String(error)),
      defer: queueMicrotask,
    });
    this.members.set(id, member);
    const changes = [{ kind: "add-voter", id }] as const;
    const added = leader?.changeMembership({ kind: "change", joint: "if-needed", changes });
    await Promise.all([added, this.clock.advance(500)]);
  }

  #send(message: Message): void {
    const { from, to } = message;
    if (this.isolated.includes(from) || this.isolated.includes(to)) return;
    this.clock.after(this.roundTripMs / 2, () => this.members.get(to)?.received(message));
  }
}

describe.each([600, 2_000])("with a round trip of %i ms", (roundTripMs) => {
  test.each([1, 2, 3])("a leader is elected, stays, and commits (seed %i)", async (seed) => {
    const group = await Group.of(seed);
    await group.interrupt(roundTripMs);
    const leader = await group.electWithin(30 * roundTripMs);
    const { term } = leader.status;
    const written = leader.propose(new TextEncoder().encode("line"));
    await group.clock.advance(10_000);
    expect(leader.leadership).toEqual({ kind: "leader", term });
    await written;
  });

  test("every member answers reads", async () => {
    const group = await Group.of(1);
    await group.interrupt(roundTripMs);
    await group.electWithin(30 * roundTripMs);
    let answers = 0;
    for (const member of group.members.values()) void member.readIndex(NEVER).then(() => answers++);
    await group.clock.advance(2 * roundTripMs);
    expect(answers).toBe(IDS.length);
  });
});

test("once the link is fast again, a lost leader is replaced as quickly as before", async () => {
  const group = await Group.of(1);
  await group.interrupt(2_000);
  const leader = await group.electWithin(60_000);
  group.roundTripMs = 2;
  await group.clock.advance(3_000);
  group.isolated = [leader.status.id];
  await group.electWithin(1_100);
});
