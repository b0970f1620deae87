import { setImmediate as nextTurn } from "node:timers/promises";

import { expect, test } from "vitest";

import { AssertionError } from "../../../shared/errors/assert.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { byTier } from "../../../test/setup/tier.js";
import { encryptionOf } from "../../../test/sim/disk-encryption.js";
import {
  appended,
  contentsOf,
  EMPTY_LOG,
  entriesFrom,
  type LogContents,
} from "../../../test/sim/log-model.js";
import { keepSome, loseAll } from "../../../test/sim/power-cut.js";
import {
  type DiskFault,
  type DiskOperation,
  SimulatedDisk,
} from "../../../test/sim/simulated-disk.js";
import type { MemberId } from "../core/member-id.js";
import type { Entry } from "../core/message.js";
import { type EncryptionPolicy, NO_ENCRYPTION } from "../encryption/disk-encryption.js";
import { StorageFailedError, StorageFullError } from "../files/log-errors.js";
import { type AppendRequest, LogFile } from "./log-file.js";

const SEEDS = byTier({ gate: 150, release: 1_200 });
/** Each takes twice as long. */
const ENCRYPTED_SEEDS = byTier({ gate: 50, release: 400 });
const ROUNDS = 4;
/** Small, so that a few appends cross segments, and a power cut finds something torn. */
const SECTOR_BYTES = 32;

/** The appends between two restarts, in order, and how many of them were acknowledged. */
interface Life {
  readonly before: LogContents;
  readonly requests: AppendRequest[];
  acknowledged: number;
  /** Entries up to here may be compacted away. */
  compacted: number;
}

/**
 * Valid contents after a restart: those after any number of appends that includes all acknowledged
 * ones.
 */
function possible({ before, requests, acknowledged }: Life): LogContents[] {
  const states = [before];
  for (const request of requests) states.push(appended(states.at(-1)!, request));
  return states.slice(acknowledged);
}

/** Any entry may be the first one that must be encrypted. */
const SOME_ENTRIES: EncryptionPolicy = {
  entry: (data) => data.at(-1) === "7".charCodeAt(0),
  snapshot: () => false,
};

function open(disk: SimulatedDisk, random: Random, policy: EncryptionPolicy): Promise<LogFile> {
  return LogFile.open({
    disk,
    folder: "/log",
    // A key that was not durable before its use cannot be created again.
    encryption: encryptionOf(disk, { random: random.fork(String(random.below(1e9))), policy }),
    logger: silentLogger,
    onFatal: () => undefined,
    sizes: { segmentBytes: 200 + random.below(1_200), growBytes: 64 << random.below(4) },
  });
}

/** A disk fault may abort a recovery too, but must never make it report damage or a missing key. */
async function openUnlessFailing(
  disk: SimulatedDisk,
  random: Random,
  policy: EncryptionPolicy,
): Promise<LogFile | undefined> {
  try {
    return await open(disk, random, policy);
  } catch (error) {
    const isOfTheDisk = !(error instanceof ClusterError) || error instanceof StorageFailedError;
    if (!isOfTheDisk && !(error instanceof StorageFullError)) throw error;
    return undefined;
  }
}

class Driver {
  readonly #random: Random;
  #head: LogContents;
  readonly #life: Life;

  constructor(random: Random, life: Life) {
    this.#random = random;
    this.#life = life;
    this.#head = life.before;
  }

  /** Appends, overwrites, resets and compacts until the disk fails or all steps are done. */
  async run(log: LogFile): Promise<void> {
    const steps = 4 + this.#random.below(20);
    for (let step = 0; step < steps; step++) {
      const action = this.#random.below(10);
      if (action === 0) await this.#compact(log);
      else if (action < 2) await rest();
      else if (action < 5) await this.#append(log);
      else void this.#append(log);
    }
    await this.#append(log);
  }

  async #append(log: LogFile): Promise<void> {
    const request = this.#request();
    this.#head = appended(this.#head, request);
    const { requests } = this.#life;
    requests.push(request);
    try {
      await log.append(request);
    } catch (error) {
      // No part of an append that did not fit remains; after other failures any part may. One that
      // was made before this driver saw that failure is refused at once, as it leaves a gap.
      const isAbsent = error instanceof StorageFullError || error instanceof AssertionError;
      if (isAbsent) requests.splice(requests.indexOf(request), 1);
      this.#head = requests.reduce(appended, this.#life.before);
      return;
    }
    expect(requests.indexOf(request)).toBe(this.#life.acknowledged);
    this.#life.acknowledged++;
  }

  #request(): AppendRequest {
    const { hardState, lastIndex } = this.#head;
    const term = hardState.term + this.#random.below(2);
    const kind = this.#random.below(12);
    if (kind === 0)
      return { hardState: { term, vote: "member-a" as MemberId, commit: hardState.commit } };
    if (kind === 1) {
      const index = lastIndex + 1 + this.#random.below(5);
      this.#life.compacted = index;
      return { reset: { index, term }, hardState: { term, vote: undefined, commit: index } };
    }
    // A conflicting suffix: entries that are neither committed nor compacted may be overwritten.
    const kept = Math.max(hardState.commit, this.#life.compacted);
    const lowest = Math.min(kept, lastIndex) + 1;
    const first = kind === 2 ? lowest + this.#random.below(lastIndex + 2 - lowest) : lastIndex + 1;
    const count = 1 + this.#random.below(4);
    const entries = Array.from({ length: count }, (_, i) => this.#entry(first + i, term));
    const commit = first - 1 - this.#random.below(first - Math.max(lowest - 1, 0));
    return { entries, hardState: { term, vote: "b" as MemberId, commit } };
  }

  #entry(index: number, term: number): Entry {
    // Often of one size, so that the remains of a torn write align with later records.
    const data = new TextEncoder().encode(String(this.#random.below(1_000_000)).padStart(8, "0"));
    if (this.#random.below(3) > 0) return { kind: "data", index, term, data };
    return { kind: "data", index, term, data: new Uint8Array(this.#random.below(120)).fill(120) };
  }

  async #compact(log: LogFile): Promise<void> {
    const upTo = Math.min(log.lastIndex, log.hardState.commit);
    this.#life.compacted = Math.max(this.#life.compacted, upTo);
    await log.truncatePrefix(upTo).catch(() => undefined);
  }
}

/** Some turns without an append, so that the log becomes idle and writes a sync marker. */
async function rest(): Promise<void> {
  for (let turn = 0; turn < 3; turn++) await nextTurn();
}

/** Injects a fault into one of the next disk operations. */
function someFault(random: Random): (operation: DiskOperation) => DiskFault {
  const at = 1 + random.below(random.below(2) === 0 ? 10 : 80);
  const fault = oneOf<DiskFault>(random, [
    { kind: "power-cut" },
    { kind: "power-cut" },
    { kind: "fails", code: "EIO", doneBytes: random.below(60) },
    { kind: "fails", code: "ENOSPC", doneBytes: random.below(60) },
  ]);
  return ({ number, kind }) => {
    if (number !== at) return { kind: "none" };
    // A full disk fails writes only.
    const full = fault.kind === "fails" && fault.code === "ENOSPC";
    return full && kind !== "write" ? { kind: "none" } : fault;
  };
}

function oneOf<T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)]!;
}

async function checkSeed(seed: number, policy: EncryptionPolicy): Promise<void> {
  const random = seededRandom(seed);
  let disk = new SimulatedDisk();
  let life: Life = { before: EMPTY_LOG, requests: [], acknowledged: 0, compacted: 0 };
  for (let round = 0; round < ROUNDS; round++) {
    disk.fault = someFault(random);
    const log = await openUnlessFailing(disk, random, policy);
    if (log !== undefined) {
      const found = await contentsOf(log);
      const states = possible(life).map((state) => entriesFrom(state, log.firstIndex));
      expect(states).toContainEqual(found);
      expect(log.firstIndex).toBeLessThanOrEqual(life.compacted + 1);
      // The next recovery must find the same contents.
      life = { before: found, requests: [], acknowledged: 0, compacted: log.firstIndex - 1 };
      await new Driver(random, life).run(log);
    }
    const end = random.below(4);
    if (end === 0) disk = disk.kill();
    else disk = disk.cutPower(end === 1 ? loseAll : keepSome(random, SECTOR_BYTES));
  }
}

test.each([
  ["plain", SEEDS, NO_ENCRYPTION],
  ["encrypted", ENCRYPTED_SEEDS, SOME_ENTRIES],
])(
  "acknowledged appends survive crashes, others are whole or absent: %s, %i seeds",
  async (_content, seeds, policy) => {
    for (let seed = 0; seed < seeds; seed++) {
      await checkSeed(seed, policy).catch((cause: unknown) => {
        throw new Error(`seed ${seed}`, { cause });
      });
    }
  },
);
