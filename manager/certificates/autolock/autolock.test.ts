import { readFile } from "node:fs/promises";

import { describe, expect, test } from "vitest";

import { isLockedWith } from "../../../shared/encryption/locked-key-file.js";
import { createUnlockKey } from "../../../shared/encryption/unlock-key.js";
import type { Cluster } from "../../../shared/model/cluster.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { byTier } from "../../../test/setup/tier.js";
import { LineStore } from "../../../test/sim/line-store.js";
import { keepAll, loseAll } from "../../../test/sim/power-cut.js";
import { type PowerCut, SimulatedDisk } from "../../../test/sim/simulated-disk.js";
import type { MemberId } from "../../raft/core/member-id.js";
import { RaftMember } from "../../raft/raft-member.js";
import type { StoreView } from "../../store/core/view.js";
import { Autolock, type AutolockOptions, type LockableIdentity } from "./autolock.js";

const KEY_FILE = "/raft/encryption-keys.json";
const LINES = Array.from({ length: 5 }, (_, i) => `root key, part ${i}`);
const [FIRST = "", SECOND = ""] = ["one", "two"].map((seed) => createUnlockKey(seededRandom(seed)));

/** The power fails at every so many disk operations. */
const STRIDE = byTier({ gate: 3, release: 1 });

let opened = 0;

/** The private key of a node, which is written atomically and survives every crash. */
class StoredIdentity implements LockableIdentity {
  unlockKeys: readonly string[];

  constructor(unlockKeys: readonly string[] = []) {
    this.unlockKeys = unlockKeys;
  }

  lock(unlockKeys: readonly string[]): Promise<void> {
    this.unlockKeys = unlockKeys;
    return Promise.resolve();
  }
}

async function openMember(
  disk: SimulatedDisk,
  unlockKey: string | undefined,
  stateMachine = new LineStore(),
): Promise<RaftMember> {
  return await RaftMember.open({
    id: "1.0" as MemberId,
    disk,
    dir: "/raft",
    clock: new ManualClock(),
    random: seededRandom(`process ${++opened}`),
    logger: silentLogger,
    stateMachine,
    unlockKey,
    peers: { send: () => undefined, sendSnapshot: () => Promise.reject(new Error("no peers")) },
    beginning: "bootstrap",
    onFatal: () => undefined,
    sizes: { segmentBytes: 300, growBytes: 256 },
  });
}

function storeWith(wanted: () => string | undefined): AutolockOptions["store"] {
  const committed = {
    cluster: () => ({ unlockKey: wanted() }) as Cluster,
  } as StoreView;
  const watch = (): { close: () => void } => ({ close: () => undefined });
  return { committed, watch } as unknown as AutolockOptions["store"];
}

/** One attempt; a power failure during it is not an error of the test. */
async function follow(
  member: RaftMember,
  identity: LockableIdentity,
  wanted: string | undefined,
  options: Partial<AutolockOptions> = {},
): Promise<void> {
  const autolock = new Autolock({
    store: storeWith(() => wanted),
    files: member.files,
    identity,
    spareKeys: { add: () => Promise.resolve(), remove: () => Promise.resolve() },
    catchUp: () => Promise.resolve(),
    clock: new ManualClock(),
    logger: silentLogger,
    onFatal: () => undefined,
    ...options,
  });
  await autolock.reconcile();
  await autolock.close();
}

/** The files of a member with some lines in several segments and snapshots. */
async function filesLockedWith(unlockKey: string | undefined): Promise<Map<string, Uint8Array>> {
  const disk = new SimulatedDisk();
  const member = await openMember(disk, unlockKey);
  for (const [i, line] of LINES.entries()) {
    await member.propose(new TextEncoder().encode(line));
    if (i % 2 === 1) await member.compact();
  }
  await member.close();
  return disk.files();
}

function filesWith(text: string, disk: SimulatedDisk): string[] {
  return [...disk.files()]
    .filter(([, bytes]) => Buffer.from(bytes).includes(text))
    .map(([path]) => path);
}

function keyFileOf(disk: SimulatedDisk): string {
  return Buffer.from(disk.files().get(KEY_FILE) ?? []).toString();
}

/** @returns whether one key opens both the identity and the log. */
function isOpenedBy(key: string | undefined, disk: SimulatedDisk, id: StoredIdentity): boolean {
  const text = keyFileOf(disk);
  const opensLog = isLockedWith(text, undefined) || isLockedWith(text, key);
  const opensIdentity = id.unlockKeys.length === 0 || id.unlockKeys.some((one) => one === key);
  return opensLog && opensIdentity;
}

interface Change {
  readonly files: Map<string, Uint8Array>;
  readonly lines: readonly string[];
  readonly old: string | undefined;
  readonly wanted: string | undefined;
}

/**
 * Makes the change on a disk that loses power at the given operation, and completes it after a restart.
 * @returns whether there was such an operation.
 */
async function changeDespite(change: Change, at: number, cut: PowerCut): Promise<boolean> {
  const { files, lines, old, wanted } = change;
  const identity = new StoredIdentity(old === undefined ? [] : [old]);
  const disk = new SimulatedDisk({}, files);
  const member = await openMember(disk, old);
  const failing = disk.operations.length + at;
  disk.fault = ({ number }) => (number === failing ? { kind: "power-cut" } : { kind: "none" });
  await follow(member, identity, wanted);
  const restarted = disk.cutPower(cut);
  const key = [undefined, old, wanted].find((one) => isOpenedBy(one, restarted, identity));
  expect(isOpenedBy(key, restarted, identity), `operation ${at}`).toBe(true);

  const state = new LineStore();
  const again = await openMember(restarted, key, state);
  expect(state.lines, `operation ${at}`).toEqual(lines);
  await follow(again, identity, wanted);
  await again.propose(new TextEncoder().encode(`${lines[0]!}, last part`));
  await again.close();
  expect(identity.unlockKeys).toEqual(wanted === undefined ? [] : [wanted]);
  expect(isLockedWith(keyFileOf(restarted), wanted)).toBe(true);
  if (wanted !== undefined) expect(filesWith(lines[0]!, restarted)).toEqual([]);
  return disk.operations.length >= failing;
}

describe("a power failure at any moment leaves files that one key opens, if autolock", () => {
  test.each<[string, string | undefined, string | undefined, number]>([
    ["is turned on", undefined, FIRST, 15],
    ["changes its key", FIRST, SECOND, 15],
    ["is turned off", FIRST, undefined, 2],
  ])("%s", async (_, old, wanted, atLeast) => {
    const change = { files: await filesLockedWith(old), lines: LINES, old, wanted };
    for (const cut of [loseAll, keepAll]) {
      let at = 1;
      while (await changeDespite(change, at, cut)) at += STRIDE;
      expect(at).toBeGreaterThan(atLeast);
    }
  });

  test("is turned on with the data of release 0.1.0", async () => {
    const sample = new URL("../../../test/samples/raft-b8e4330.json", import.meta.url);
    const stored = JSON.parse(await readFile(sample, "utf8")) as Record<string, string>;
    const files = new Map(
      Object.entries(stored).map(([path, text]) => [path, Buffer.from(text, "base64")]),
    );
    const lines = Array.from({ length: 25 }, (_, i) => `line ${i + 1}`);
    const change = { files, lines, old: undefined, wanted: FIRST };
    let at = 1;
    while (await changeDespite(change, at, loseAll)) at += STRIDE;
    expect(at).toBeGreaterThan(15);
  });
});

describe("autolock", () => {
  test("a new unlock key opens nothing with an earlier copy of the key file", async () => {
    const disk = new SimulatedDisk({}, await filesLockedWith(FIRST));
    const former = disk.files().get(KEY_FILE)!;
    const member = await openMember(disk, FIRST);
    await follow(member, new StoredIdentity([FIRST]), SECOND);
    await member.close();
    const stolen = new SimulatedDisk({}, new Map([...disk.files(), [KEY_FILE, former]]));
    await expect(openMember(stolen, FIRST)).rejects.toThrow("is encrypted with key");
  });

  test("an old state changes nothing before the newer one has arrived", async () => {
    const disk = new SimulatedDisk({}, await filesLockedWith(FIRST));
    const identity = new StoredIdentity([FIRST]);
    const member = await openMember(disk, FIRST);
    let wanted: string | undefined;
    const store = storeWith(() => wanted);
    const away = (): Promise<void> => Promise.reject(new Error("no leader"));
    await follow(member, identity, wanted, { store, catchUp: away });
    expect(identity.unlockKeys).toEqual([FIRST]);
    const catchUp = (): Promise<void> => {
      wanted = FIRST;
      return Promise.resolve();
    };
    const written = disk.operations.length;
    await follow(member, identity, wanted, { store, catchUp });
    expect(identity.unlockKeys).toEqual([FIRST]);
    expect(disk.operations.length).toBe(written);
    await member.close();
  });
});
