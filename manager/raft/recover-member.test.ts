import { expect, onTestFinished, test } from "vitest";

import { silentLogger } from "../../shared/ports/logger.js";
import { seededRandom } from "../../shared/ports/random.js";
import { LineStore } from "../../test/sim/line-store.js";
import { SimulatedDisk } from "../../test/sim/simulated-disk.js";
import type { MemberId } from "./core/member-id.js";
import { NO_MEMBERS } from "./core/membership.js";
import { type RecoveredMember, recoverMember } from "./recover-member.js";

const [ME, OTHER] = ["m1", "m2"] as MemberId[] as [MemberId, MemberId];

function recover(disk: SimulatedDisk, stateMachine = new LineStore()): Promise<RecoveredMember> {
  return recoverMember({
    id: ME,
    disk,
    dir: "/raft",
    logger: silentLogger,
    random: seededRandom("recovery"),
    stateMachine,
    beginning: "bootstrap",
    onFatal: (error) => expect.unreachable(String(error)),
  });
}

async function* stateAt(index: number, term: number): AsyncGenerator<Uint8Array> {
  await Promise.resolve();
  yield new TextEncoder().encode(JSON.stringify({ index, term, lines: ["of the leader"] }));
}

test("the term and the vote survive a restart", async () => {
  const disk = new SimulatedDisk();
  const before = await recover(disk);
  await before.log.append({ hardState: { term: 5, vote: OTHER, commit: 1 } });
  await before.log.close();

  const { log, stored } = await recover(disk);
  onTestFinished(() => log.close());
  expect(stored.hardState).toEqual({ term: 5, vote: OTHER });
});

test("a restart completes the installation of a snapshot to which the log was not reset", async () => {
  const disk = new SimulatedDisk();
  const before = await recover(disk);
  const snapshot = { index: 9, term: 2, membership: { ...NO_MEMBERS, voters: [ME, OTHER] } };
  await before.snapshots.receive({ ...snapshot, chunks: stateAt(9, 2) });
  await before.snapshots.install(snapshot);
  await before.log.close();

  const stateMachine = new LineStore();
  const { log, stored } = await recover(disk, stateMachine);
  onTestFinished(() => log.close());
  expect(stateMachine.lines).toEqual(["of the leader"]);
  expect(stored).toMatchObject({ base: { index: 9, term: 2 }, entries: [], commitIndex: 9 });
  expect(stored.hardState).toEqual({ term: 2, vote: undefined });
});
