import { describe, expect, onTestFinished, test } from "vitest";

import { silentLogger } from "../../../shared/ports/logger.js";
import { ManualClock } from "../../../shared/ports/manual-clock.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import { waitFor } from "../../../test/setup/wait-for.js";
import { encryptionOf } from "../../../test/sim/disk-encryption.js";
import { LineStore } from "../../../test/sim/line-store.js";
import { appended, contentsOf, EMPTY_LOG, type LogContents } from "../../../test/sim/log-model.js";
import { keepBytes, loseAll } from "../../../test/sim/power-cut.js";
import { SimulatedDisk } from "../../../test/sim/simulated-disk.js";
import type { MemberId } from "../core/member-id.js";
import { NO_MEMBERS } from "../core/membership.js";
import { DamagedLogError, MissingKeyError } from "../files/log-errors.js";
import { decodeSegmentHeader } from "../log/core/segment-header.js";
import { type AppendRequest, LogFile } from "../log/log-file.js";
import { RaftMember } from "../raft-member.js";
import {
  CHUNK_HEADER_BYTES,
  decodeChunkHeader,
  encodeChunkHeader,
  encodeSnapshotEnd,
  SNAPSHOT_HEADER_BYTES,
  type SnapshotFile,
  snapshotName,
} from "../snapshots/core/snapshot-format.js";
import { SnapshotStore } from "../snapshots/snapshot-store.js";
import { ENCRYPTION_HEADER_BYTES, type EncryptionPolicy } from "./disk-encryption.js";

const KEY_FILE = "/raft/encryption-keys.json";
const SECRETS: EncryptionPolicy = {
  entry: (data) => textOf(data).includes("hidden"),
  snapshot: (start) => textOf(start).includes("hidden"),
};
/** Some entries per segment. */
const SIZES = { segmentBytes: 600, growBytes: 64 };

type Files = Map<string, Uint8Array>;

let opened = 0;
/** Other keys, salts and nonces for every process. */
const nextRandom = (): Random => seededRandom(`process ${++opened}`);

function textOf(data: Uint8Array): string {
  return Buffer.from(data).toString("latin1");
}

function filesWith(text: string, files: Files): string[] {
  return [...files].filter(([, bytes]) => textOf(bytes).includes(text)).map(([path]) => path);
}

async function openMember(
  disk: SimulatedDisk,
  stateMachine = new LineStore(),
  beginning: "bootstrap" | "join" = "bootstrap",
): Promise<RaftMember> {
  const member = await RaftMember.open({
    id: "1.0" as MemberId,
    disk,
    dir: "/raft",
    clock: new ManualClock(),
    random: nextRandom(),
    logger: silentLogger,
    stateMachine,
    encryption: SECRETS,
    peers: { send: () => undefined, sendSnapshot: () => Promise.reject(new Error("no peers")) },
    beginning,
    onFatal: () => undefined,
    sizes: SIZES,
  });
  onTestFinished(() => member.close());
  return member;
}

async function propose(member: RaftMember, ...lines: readonly string[]): Promise<void> {
  for (const line of lines) await member.propose(new TextEncoder().encode(line));
}

describe("a member", () => {
  test("writes nothing readable from the first secret on, and no key before it", async () => {
    const disk = new SimulatedDisk();
    const member = await openMember(disk);
    await propose(member, "early line");
    expect([...disk.files().keys()]).not.toContain(KEY_FILE);
    await propose(member, "hidden line", "late line");
    await member.compact();
    await propose(member, "last line");
    await member.compact();
    await member.close();

    const files = disk.files();
    expect(filesWith("early line", files)).toEqual([expect.stringContaining("/raft/log/")]);
    for (const text of ["hidden", "late line", "last line"]) {
      expect(filesWith(text, files)).toEqual([]);
    }
    const restored = new LineStore();
    await propose(await openMember(disk.cutPower(loseAll), restored), "after the restart");
    const lines = ["early line", "hidden line", "late line", "last line", "after the restart"];
    expect(restored.lines).toEqual(lines);
  });

  test("stays encrypted after restarts, also if the log has no secret any more", async () => {
    let disk = new SimulatedDisk();
    await propose(await openMember(disk), "hidden line");
    for (const line of ["first", "second", "third"]) {
      disk = disk.cutPower(loseAll);
      const member = await openMember(disk);
      await propose(member, line);
      await member.compact();
      expect(filesWith(line, disk.files())).toEqual([]);
    }
  });

  test("encrypts a snapshot of another member, and the log that follows it", async () => {
    const disk = new SimulatedDisk();
    const state = new LineStore();
    const member = await openMember(disk, state, "join");
    const [from, to] = ["2.0", "1.0"] as [MemberId, MemberId];
    const membership = { ...NO_MEMBERS, voters: [from, to] };
    const message = { kind: "snapshot", from, to, term: 9 } as const;
    const snapshot = { index: 50, term: 9, membership };
    const chunks = stateOf({ index: 50, term: 9, lines: ["hidden line"] });
    await member.receivedSnapshot({ ...message, snapshot }, chunks);
    await waitFor(() => expect(state.lines).toEqual(["hidden line"]));
    await member.close();
    const files = disk.files();
    expect(filesWith("hidden", files)).toEqual([]);
    const [lastSegment] = [...files.keys()].filter((path) => path.includes("/log/")).slice(-1);
    expect(decodeSegmentHeader(files.get(lastSegment!)!)).toMatchObject({ content: "encrypted" });
  });
});

async function* stateOf(state: object): AsyncGenerator<Uint8Array> {
  await Promise.resolve();
  yield new TextEncoder().encode(JSON.stringify(state));
}

function openLog(disk: SimulatedDisk): Promise<LogFile> {
  return LogFile.open({
    disk,
    folder: "/raft/log",
    encryption: encryptionOf(disk, { policy: SECRETS, random: nextRandom() }),
    logger: silentLogger,
    onFatal: () => undefined,
    sizes: SIZES,
  });
}

/** Entries of equal length, all of them secret. */
function entry(index: number): AppendRequest {
  const data = new TextEncoder().encode(`hidden ${String(index).padStart(2, "0")}`);
  return {
    entries: [{ kind: "data", index, term: 1, data }],
    hardState: { term: 1, vote: undefined, commit: index - 1 },
  };
}

function contentsAfter(count: number): LogContents {
  return upTo(count).reduce(appended, EMPTY_LOG);
}

function upTo(count: number): AppendRequest[] {
  return Array.from({ length: count }, (_, i) => entry(i + 1));
}

async function filesWithLog(count: number): Promise<Files> {
  const disk = new SimulatedDisk();
  const log = await openLog(disk);
  for (const request of upTo(count)) await log.append(request);
  await log.close();
  return disk.files();
}

describe("an encrypted log", () => {
  test("drops a torn batch as a whole, wherever it is torn", async () => {
    const disk = new SimulatedDisk();
    const log = await openLog(disk);
    await log.append(entry(1));
    disk.fault = ({ kind }) => (kind === "sync" ? { kind: "power-cut" } : { kind: "none" });
    await Promise.allSettled([log.append(entry(2)), log.append(entry(3))]);
    for (let kept = 0, whole = false; !whole; kept++) {
      const found = await contentsOf(await openLog(disk.cutPower(keepBytes(kept))));
      whole = found.lastIndex === 3;
      expect(found).toEqual(contentsAfter(whole ? 3 : 1));
    }
  });

  test("reports any altered bit, or loses no acknowledged entry", async () => {
    const files = await filesWithLog(4);
    const paths = [...files.keys()].filter((path) => path !== KEY_FILE);
    expect(paths.length).toBeGreaterThan(2);
    let reported = 0;
    for (const path of paths) {
      for (let bit = 0; bit < files.get(path)!.length * 8; bit += 5) {
        const bytes = files.get(path)!.slice();
        bytes[bit >> 3]! ^= 1 << (bit & 7);
        const found = await read(new Map([...files, [path, bytes]]));
        if (found === "damaged") reported++;
        else expect(found).toEqual(contentsAfter(4));
      }
    }
    expect(reported).toBeGreaterThan(600);
  });

  test("reports segments of another log with the same entries", async () => {
    const [files, others] = [await filesWithLog(9), await filesWithLog(9)];
    const paths = [...files.keys()].filter((path) => path !== KEY_FILE).sort();
    expect(paths.length).toBeGreaterThan(1);
    // The first is not encrypted.
    for (const path of paths.slice(1)) {
      const swapped = new Map([...files, [path, others.get(path)!]]);
      const disk = new SimulatedDisk({}, swapped);
      await expect(openLog(disk)).rejects.toThrow(MissingKeyError);
    }
  });

  async function read(files: Files): Promise<LogContents | "damaged"> {
    try {
      return await contentsOf(await openLog(new SimulatedDisk({}, files)));
    } catch (error) {
      expect(error).toBeInstanceOf(DamagedLogError);
      return "damaged";
    }
  }
});

describe("without its key", () => {
  test.each<[string, (keys: Uint8Array) => Promise<Uint8Array | undefined>]>([
    ["no key file", () => Promise.resolve(undefined)],
    ["half a key file", (keys) => Promise.resolve(keys.subarray(0, keys.length / 2))],
    ["the key file of another member", async () => (await filesWithLog(1)).get(KEY_FILE)],
  ])("a log is not opened, and unchanged: %s", async (_case, replace) => {
    const files = await filesWithLog(9);
    const keys = files.get(KEY_FILE)!;
    const other = await replace(keys);
    if (other === undefined) files.delete(KEY_FILE);
    else files.set(KEY_FILE, other);

    const disk = new SimulatedDisk({}, files);
    const opened = openLog(disk);
    await expect(opened).rejects.toThrow(MissingKeyError);
    await expect(opened).rejects.toThrow(
      /^\/raft\/log\/log-\S+ is encrypted with key [0-9a-f]{16}, which is not in \/raft\/encryption-keys.json\. .* Restore the key file from a copy, or, if other managers hold the state, move \/raft away/,
    );
    expect(disk.files()).toEqual(files);
    const restored = new SimulatedDisk({}, new Map([...files, [KEY_FILE, keys]]));
    expect(await contentsOf(await openLog(restored))).toEqual(contentsAfter(9));
  });

  test("a snapshot is not taken for damaged", async () => {
    const disk = new SimulatedDisk();
    const id = await snapshotOf(disk, ["hidden line"]);
    const files = disk.files();
    files.delete(KEY_FILE);
    const snapshots = await openSnapshots(new SimulatedDisk({}, files));
    await expect(snapshots.verify(id)).rejects.toThrow(MissingKeyError);
  });
});

describe("an encrypted snapshot", () => {
  const LINES = ["hidden one", "hidden two"];

  test("is read back, and any altered bit is reported", async () => {
    const disk = new SimulatedDisk();
    const id = await snapshotOf(disk, LINES);
    const files = disk.files();
    expect(filesWith("hidden", files)).toEqual([]);
    const path = `/raft/snapshots/${snapshotName(id)}`;
    expect(await linesIn(files, id)).toEqual(LINES);
    for (let at = 0; at < files.get(path)!.length; at++) {
      const bytes = files.get(path)!.slice();
      bytes[at]! ^= 1 << (at % 8);
      const read = linesIn(new Map([...files, [path, bytes]]), id);
      await expect(read, `byte ${at}`).rejects.toThrow(DamagedLogError);
    }
  });

  test("is rejected if its chunks were swapped, even with the right checksums", async () => {
    const disk = new SimulatedDisk();
    const id = await snapshotOf(disk, LINES);
    const path = `/raft/snapshots/${snapshotName(id)}`;
    const files = disk.files();
    files.set(path, withSwappedChunks(files.get(path)!));
    await expect(linesIn(files, id)).rejects.toThrow("expected a chunk that was encrypted here");
  });

  /** Exchanges the last two chunks, which have the same length. */
  function withSwappedChunks(file: Uint8Array): Uint8Array {
    let at = SNAPSHOT_HEADER_BYTES + ENCRYPTION_HEADER_BYTES;
    const chunks: Uint8Array[] = [];
    for (let seed = 0; ;) {
      const header = decodeChunkHeader(file.subarray(at), seed);
      if (header?.kind !== "chunk") break;
      chunks.push(file.subarray(at + CHUNK_HEADER_BYTES, at + CHUNK_HEADER_BYTES + header.bytes));
      at += CHUNK_HEADER_BYTES + header.bytes;
      seed = header.crc;
    }
    const [membership, one, two] = chunks as [Uint8Array, Uint8Array, Uint8Array];
    expect(one).toHaveLength(two.length);
    const parts = [file.subarray(0, SNAPSHOT_HEADER_BYTES + ENCRYPTION_HEADER_BYTES)];
    let seed = 0;
    for (const chunk of [membership, two, one]) {
      const header = encodeChunkHeader(chunk, seed);
      parts.push(header.bytes, chunk);
      seed = header.crc;
    }
    return Uint8Array.from(Buffer.concat([...parts, encodeSnapshotEnd(seed)]));
  }

  async function linesIn(files: Files, id: SnapshotFile): Promise<string[]> {
    const lines: string[] = [];
    const snapshots = await openSnapshots(new SimulatedDisk({}, files));
    for await (const chunk of snapshots.read(id)) lines.push(textOf(chunk));
    return lines;
  }
});

function openSnapshots(disk: SimulatedDisk): Promise<SnapshotStore> {
  const encryption = encryptionOf(disk, { policy: SECRETS, random: nextRandom() });
  const folder = "/raft/snapshots";
  return SnapshotStore.open({ disk, folder, encryption, logger: silentLogger });
}

/** Writes a snapshot with a chunk for each line. */
async function snapshotOf(disk: SimulatedDisk, lines: readonly string[]): Promise<SnapshotFile> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    await Promise.resolve();
    for (const line of lines) yield new TextEncoder().encode(line);
  }
  const id = { index: 7, term: 2, origin: "own" } as const;
  const snapshots = await openSnapshots(disk);
  await snapshots.save(() => ({ ...id, membership: NO_MEMBERS, chunks: chunks() }));
  return id;
}
