import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import * as fc from "fast-check";
import { describe, expect, onTestFinished, test } from "vitest";

import { silentLogger } from "../../shared/ports/logger.js";
import { systemClock } from "../../shared/ports/system-clock.js";
import { systemRandom } from "../../shared/ports/system-random.js";
import { ProtoWriter } from "../../shared/rpc/proto-writer.js";
import { LineStore } from "../../test/sim/line-store.js";
import { arbitraryCommand } from "../../test/store/arbitrary-changes.js";
import { createNode } from "../../test/store/samples.js";
import type { MemberId } from "../raft/core/member-id.js";
import { nodeDisk } from "../raft/node-disk.js";
import { RaftMember } from "../raft/raft-member.js";
import { CommandWriter, decodeCommand, encodeCommand } from "./command-codec.js";
import { emptyReplicatedState } from "./core/replicated-state.js";
import { ENCRYPTION_POLICY } from "./encryption-policy.js";
import { writeSnapshot } from "./snapshot-codec.js";

describe("a command", () => {
  test("is encrypted if its format is 2 or later", async () => {
    await fc.assert(
      fc.property(arbitraryCommand, (command) => {
        const data = encodeCommand(command);
        expect(ENCRYPTION_POLICY.entry(data)).toBe(decodeCommand(data).format >= 2);
      }),
    );
  });

  // Fields of `Command`: format (1), at_ms (2, 8 bytes), request_id (3), changes (4).
  const format = (value: number): number[] => [0x08, value];
  const [AT_MS, REQUEST, CHANGE] = [
    [0x11, 8, 2, 8, 2, 8, 2, 8, 2],
    [0x1a, 2, 0x08, 2],
    [0x22, 3, 0x08, 2, 0],
  ] as const;

  test.each([
    ["first", [...format(2), ...AT_MS, ...REQUEST, ...CHANGE]],
    ["last", [...CHANGE, ...CHANGE, ...AT_MS, ...REQUEST, ...format(2)]],
    ["between", [...CHANGE, ...AT_MS, ...format(2), ...REQUEST]],
  ])("has its format read wherever the field is: %s", (_place, bytes) => {
    expect(ENCRYPTION_POLICY.entry(Uint8Array.from(bytes))).toBe(true);
    const earlier = bytes.map((byte, at) => (bytes[at - 1] === 0x08 ? 1 : byte));
    expect(ENCRYPTION_POLICY.entry(Uint8Array.from(earlier))).toBe(false);
  });

  test("is encrypted if it cannot be read", () => {
    expect(ENCRYPTION_POLICY.entry(Uint8Array.from([0x22, 90, 1]))).toBe(true);
  });

  test("is not encrypted if it is empty, as the entries of Raft itself are", () => {
    expect(ENCRYPTION_POLICY.entry(new Uint8Array())).toBe(false);
  });
});

describe("a snapshot", () => {
  async function startOf(format: number): Promise<Uint8Array> {
    const replica = emptyReplicatedState();
    replica.tables.raiseFormat(format);
    for await (const chunk of writeSnapshot(replica, { index: 2, term: 2 })) return chunk;
    return expect.unreachable("a snapshot has a header");
  }

  test.each([
    [1, false],
    [2, true],
    [300, true],
  ])("of format %i: encrypted: %s", async (format, expected) => {
    expect(ENCRYPTION_POLICY.snapshot(await startOf(format))).toBe(expected);
  });

  test("is encrypted if its header cannot be read", async () => {
    expect(ENCRYPTION_POLICY.snapshot(new Uint8Array(2))).toBe(true);
    expect(ENCRYPTION_POLICY.snapshot((await startOf(1)).subarray(0, 6))).toBe(true);
  });
});

test("what a command of format 2 contains is readable in no file of the manager", async () => {
  const dir = await mkdtemp(join(tmpdir(), "skep-encrypted-"));
  onTestFinished(() => rm(dir, { recursive: true }));
  const member = await RaftMember.open({
    id: "1.0" as MemberId,
    disk: nodeDisk,
    dir,
    clock: systemClock,
    random: systemRandom(),
    logger: silentLogger,
    stateMachine: new LineStore(),
    encryption: ENCRYPTION_POLICY,
    peers: { send: () => undefined, sendSnapshot: () => Promise.reject(new Error("no peers")) },
    beginning: "bootstrap",
    onFatal: (error) => expect.unreachable(String(error)),
  });
  await member.propose(commandWith("visible-name", 1));
  await member.propose(commandWith("hidden-name", 2));
  await member.compact();
  await member.propose(commandWith("another-hidden-name", 1));
  await member.close();
  const names = await readdir(dir, { recursive: true, withFileTypes: true });
  const files = names.filter((name) => name.isFile());
  const texts = await Promise.all(
    files.map((file) => readFile(join(file.parentPath, file.name), "latin1")),
  );
  expect(texts.filter((text) => text.includes("visible-name"))).toHaveLength(1);
  expect(texts.filter((text) => text.includes("hidden-name"))).toEqual([]);
});

function commandWith(name: string, format: number): Uint8Array {
  const writer = new ProtoWriter();
  const command = new CommandWriter({ atMs: 1 }, writer);
  command.add(createNode(name));
  writer.raiseFormat(format);
  return command.finish().data;
}
