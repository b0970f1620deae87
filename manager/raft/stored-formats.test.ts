/** Files of release 0.1.0 are read, and those of a later one are not taken for damaged. */
import { readFile } from "node:fs/promises";

import { describe, expect, test } from "vitest";

import { UnimplementedError } from "../../shared/errors/cluster-error.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { LineStore } from "../../test/sim/line-store.js";
import { SimulatedDisk } from "../../test/sim/simulated-disk.js";
import type { MemberId } from "./core/member-id.js";
import { sealHeader } from "./files/core/file-header.js";
import { SEGMENT_HEADER_BYTES } from "./log/core/segment-header.js";
import { RaftMember } from "./raft-member.js";
import { SNAPSHOT_HEADER_BYTES } from "./snapshots/core/snapshot-format.js";
import { decodeSnapshot } from "./snapshots/snapshot-stream.js";

/** Written by b8e4330: 25 lines, a snapshot every 10 entries, segments of 512 bytes. */
const SAMPLE = new URL("../../test/samples/raft-b8e4330.json", import.meta.url);
const LINES = Array.from({ length: 25 }, (_, i) => `line ${i + 1}`);

async function sampleFiles(): Promise<Map<string, Uint8Array>> {
  const files = JSON.parse(await readFile(SAMPLE, "utf8")) as Record<string, string>;
  const entries = Object.entries(files);
  return new Map(
    entries.map(([path, base64]) => [path, Uint8Array.from(Buffer.from(base64, "base64"))]),
  );
}

function open(files: Map<string, Uint8Array>, stateMachine = new LineStore()): Promise<RaftMember> {
  return RaftMember.open({
    id: "1.0" as MemberId,
    disk: new SimulatedDisk({}, files),
    dir: "/raft",
    clock: new ManualClock(),
    random: seededRandom("formats"),
    logger: silentLogger,
    stateMachine,
    peers: { send: () => undefined, sendSnapshot: () => Promise.reject(new Error("no peers")) },
    beginning: "bootstrap",
    onFatal: () => undefined,
  });
}

/** The file as a later release would begin it. */
function inFormat(format: number, bytes: Uint8Array, headerBytes: number): Uint8Array {
  const header = bytes.slice(0, headerBytes);
  new DataView(header.buffer).setUint32(8, format, true);
  return Uint8Array.from([...sealHeader(header), ...bytes.subarray(headerBytes)]);
}

test("log and snapshots of release 0.1.0 are read, and the log continues", async () => {
  const journal = new LineStore();
  const member = await open(await sampleFiles(), journal);
  expect(journal.lines).toEqual(LINES);
  await member.propose(new TextEncoder().encode("new"));
  expect(journal.lines).toEqual([...LINES, "new"]);
  await member.close();
});

describe("a file of a later release is refused, and stays as it is", () => {
  test.each([
    ["log", SEGMENT_HEADER_BYTES, 3, 2],
    ["snapshots", SNAPSHOT_HEADER_BYTES, 4, 3],
  ])("%s", async (folder, headerBytes, format, newest) => {
    const files = await sampleFiles();
    const path = [...files.keys()].sort().findLast((name) => name.startsWith(`/raft/${folder}/`))!;
    files.set(path, inFormat(format, files.get(path)!, headerBytes));
    const opened = open(files);
    await expect(opened).rejects.toThrow(UnimplementedError);
    await expect(opened).rejects.toThrow(
      `${path} was written by a later release (format ${format}); this release reads up to ${newest}`,
    );
  });

  test("a backup", async () => {
    const files = await sampleFiles();
    const path = [...files.keys()].find((name) => name.startsWith("/raft/snapshots/"))!;
    const later = inFormat(4, files.get(path)!, SNAPSHOT_HEADER_BYTES);
    const read = async (): Promise<void> => {
      for await (const _chunk of decodeSnapshot(chunksOf(later)));
    };
    await expect(read()).rejects.toThrow(/^the backup was written by a later release \(format 4\)/);
  });
});

async function* chunksOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
