import { expect, onTestFinished, test } from "vitest";

import { TryAgainError } from "../../../shared/errors/cluster-error.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { waitFor } from "../../../test/setup/wait-for.js";
import { encryptionOf } from "../../../test/sim/disk-encryption.js";
import { LineStore } from "../../../test/sim/line-store.js";
import { SimulatedDisk } from "../../../test/sim/simulated-disk.js";
import type { MemberId } from "../core/member-id.js";
import { NO_MEMBERS } from "../core/membership.js";
import type { SnapshotId } from "../core/message.js";
import { LogFile } from "../log/log-file.js";
import type { Peers } from "../peers.js";
import { RaftMember } from "../raft-member.js";
import { SnapshotExchange } from "./snapshot-exchange.js";
import { SnapshotStore } from "./snapshot-store.js";

const [LEADER, ME] = ["m1", "m2"] as MemberId[] as [MemberId, MemberId];
const NO_PEERS: Peers = {
  send: () => undefined,
  sendSnapshot: () => Promise.reject(new Error("there are no peers")),
};

function snapshotAt(index: number): SnapshotId {
  return { index, term: 2, membership: { ...NO_MEMBERS, voters: [LEADER, ME] } };
}

async function* stateAt(index: number): AsyncGenerator<Uint8Array> {
  await Promise.resolve();
  yield new TextEncoder().encode(JSON.stringify({ index, term: 2, lines: ["of the leader"] }));
}

function fail(error: unknown): void {
  expect.unreachable(String(error));
}

test("no snapshot is taken while the state is older than the membership", async () => {
  const stateMachine = new LineStore();
  const member = await RaftMember.open({
    id: ME,
    random: seededRandom("joins"),
    peers: NO_PEERS,
    beginning: "join",
    disk: new SimulatedDisk(),
    dir: "/raft",
    clock: new ManualClock(),
    logger: silentLogger,
    stateMachine,
    onFatal: fail,
  });
  onTestFinished(() => member.close());
  const message = { kind: "snapshot", from: LEADER, to: ME, term: 2 } as const;
  await member.receivedSnapshot({ ...message, snapshot: snapshotAt(9) }, stateAt(9));
  await expect(member.compact()).rejects.toThrow(TryAgainError);

  await waitFor(() => expect(stateMachine.lines).toEqual(["of the leader"]));
  await member.compact();
});

/** An exchange that has received the snapshot at entry 9, and has not installed it yet. */
async function afterReceiving(): Promise<{ exchange: SnapshotExchange; log: LogFile }> {
  const disk = new SimulatedDisk();
  const place = { disk, encryption: encryptionOf(disk), logger: silentLogger };
  const log = await LogFile.open({ ...place, folder: "/log", onFatal: fail });
  onTestFinished(() => log.close());
  const exchange = new SnapshotExchange(undefined, {
    log,
    snapshots: await SnapshotStore.open({ ...place, folder: "/snapshots" }),
    stateMachine: new LineStore(),
    peers: NO_PEERS,
    logger: silentLogger,
    awaitsInstall: () => false,
    onSent: () => undefined,
  });
  const message = { kind: "snapshot", from: LEADER, to: ME, term: 2 } as const;
  await exchange.receive({ ...message, snapshot: snapshotAt(9) }, stateAt(9));
  return { exchange, log };
}

test("entries that arrive together with a snapshot are written after it", async () => {
  const { exchange, log } = await afterReceiving();
  await exchange.install(snapshotAt(9), {
    entries: [{ kind: "data", index: 10, term: 2, data: new Uint8Array([1]) }],
    hardState: { term: 2, vote: undefined, commit: 9 },
  });
  expect([log.firstIndex, log.lastIndex]).toEqual([10, 10]);
});

test("a snapshot of this member does not replace a newer one received in the meantime", async () => {
  const { exchange } = await afterReceiving();
  await exchange.install(snapshotAt(9), {});

  exchange.taken(snapshotAt(5));
  expect(exchange.latest?.index).toBe(9);
  exchange.taken(snapshotAt(12));
  expect(exchange.latest?.index).toBe(12);
});
