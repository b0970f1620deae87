import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import { createEncryptedFile } from "../../../../shared/encryption/encrypted-file.js";
import { createKey } from "../../../../shared/encryption/encryption-key.js";
import type { FileCipher } from "../../../../shared/ports/file-cipher.js";
import { seededRandom } from "../../../../shared/ports/random.js";
import type { MemberId } from "../../core/member-id.js";
import { encodeBatch } from "./batch.js";
import type { LogRecord } from "./record.js";
import { type ScannedRecord, scanSegment } from "./scan-segment.js";

const SEGMENT = 7;
const FROM = 48;

/** A segment of these batches, each durable before the next was written, followed by zeros. */
function segmentOf(
  batches: readonly (readonly LogRecord[])[],
  zeros = 64,
  cipher?: FileCipher,
): Uint8Array {
  let segment = new Uint8Array(FROM);
  for (const records of batches) {
    const offset = segment.length;
    const position = { segment: SEGMENT, offset, durableBytes: offset, cipher };
    const { bytes } = encodeBatch(records, position);
    segment = new Uint8Array([...segment, ...bytes]);
  }
  return new Uint8Array([...segment, ...new Uint8Array(zeros)]);
}

const entry = (index: number, data: Uint8Array): LogRecord => ({
  kind: "entry",
  entry: { kind: "data", index, term: 3, data },
});
const hardState: LogRecord = {
  kind: "hard-state",
  hardState: { term: Number.MAX_SAFE_INTEGER, vote: "member-b" as MemberId, commit: 2 ** 40 },
};
const change: LogRecord = {
  kind: "entry",
  entry: { kind: "membership", index: 5, term: 2, change: { kind: "leave-joint" } },
};

const anyRecord: fc.Arbitrary<LogRecord> = fc.oneof(
  fc
    .tuple(fc.maxSafeNat(), fc.uint8Array({ maxLength: 40 }))
    .map(([index, data]) => entry(index, data)),
  fc.constant(hardState),
  fc.constant(change),
  fc.maxSafeNat().map((index) => ({ kind: "reset", index, term: 1 }) as const),
  fc.constant({ kind: "sync-marker" } as const),
  fc.constant({ kind: "rolled" } as const),
);

describe("scanSegment", () => {
  test("finds every record of complete batches, followed by zeros", async () => {
    const anyBatches = fc.array(fc.array(anyRecord, { minLength: 1, maxLength: 4 }));
    await fc.assert(
      fc.property(anyBatches, fc.nat(50), (batches, zeros) => {
        const bytes = segmentOf(batches, zeros);
        const scan = scanSegment(bytes, SEGMENT, FROM);
        expect(scan.tail).toEqual({ kind: "clean" });
        expect(scan.endOffset).toBe(bytes.length - zeros);
        const found = scan.records.map(({ kind }) => kind);
        expect(found).toEqual(batches.flat().map(({ kind }) => kind));
      }),
    );
  });

  test("reads back what was written", () => {
    const bytes = segmentOf([[hardState, entry(9, new Uint8Array(3))]], 0);
    expect(scanSegment(bytes, SEGMENT, FROM).records).toEqual([
      { ...hardState, offset: 48 },
      { kind: "entry", index: 9, term: 3, offset: 92, endOffset: 132 },
    ]);
  });

  test("does not mistake user data for log records", () => {
    const records = [entry(1, new Uint8Array(8))];
    const lookalike = segmentOf([records, records, records]);
    // The same bytes as data of a torn record, at another position than the one where they are
    // valid.
    const bytes = segmentOf([records, [entry(2, lookalike), entry(3, lookalike)]]);
    bytes[48 + 44 + 30]! ^= 1;
    const scan = scanSegment(bytes, SEGMENT, FROM);
    expect(scan.tail).toMatchObject({ kind: "torn", offset: 92 });
    expect(scan.records).toHaveLength(1);
  });

  test("ignores records of another segment or at another offset", () => {
    const bytes = segmentOf([[entry(1, new Uint8Array(8))]]);
    expect(scanSegment(bytes, SEGMENT + 1, FROM).records).toEqual([]);
    const moved = new Uint8Array([...new Uint8Array(4), ...bytes]);
    expect(scanSegment(moved, SEGMENT, FROM + 4).records).toEqual([]);
  });

  test("reports a bad record as damaged only if a later one proves that it was durable", () => {
    const [one, two] = [entry(1, new Uint8Array(8)), entry(2, new Uint8Array(8))];
    const sealed = segmentOf([[one], [two], [{ kind: "sync-marker" }]]);
    sealed[92 + 25]! ^= 1;
    const expected = "24 bytes with the right checksum";
    const damaged = { kind: "damaged", offset: 92, expected };
    expect(scanSegment(sealed, SEGMENT, FROM).tail).toEqual(damaged);

    const unsealed = segmentOf([[one], [two]]);
    unsealed[92 + 25]! ^= 1;
    expect(scanSegment(unsealed, SEGMENT, FROM)).toMatchObject({
      tail: { kind: "torn", offset: 92 },
      endOffset: 92,
      provenOffset: 48,
    });
  });
});

describe("scanSegment with a cipher", () => {
  const random = seededRandom("segments");
  const { cipher } = createEncryptedFile(createKey(random), new Uint8Array(FROM), random);

  test("finds every record", async () => {
    const anyBatches = fc.array(fc.array(anyRecord, { minLength: 1, maxLength: 4 }));
    await fc.assert(
      fc.property(anyBatches, (batches) => {
        const plain = scanSegment(segmentOf(batches), SEGMENT, FROM).records;
        const encrypted = segmentOf(batches, 64, cipher);
        const { records, tail } = scanSegment(encrypted, SEGMENT, FROM, cipher);
        expect(tail).toEqual({ kind: "clean" });
        expect(records.map(withoutPlace)).toEqual(plain.map(withoutPlace));
      }),
    );
  });

  function withoutPlace(record: ScannedRecord): object {
    return { ...record, offset: 0, endOffset: 0 };
  }

  test("reports records that were swapped, even in the last batch and with the right checksums", () => {
    const payloads: Uint8Array[] = [];
    const encrypt = (part: Uint8Array, context: Uint8Array): Uint8Array => {
      payloads.push(cipher.encrypt(part, context));
      return payloads.at(-1)!;
    };
    const { extraBytes, decrypt } = { extraBytes: cipher.extraBytes, decrypt: () => undefined };
    const batches = [[entry(1, new Uint8Array(8)), entry(1, new Uint8Array(8))]];
    const intact = segmentOf(batches, 0, { extraBytes, decrypt, encrypt });
    expect(scanSegment(intact, SEGMENT, FROM, cipher).records).toHaveLength(2);
    const swapped = { extraBytes, decrypt, encrypt: () => payloads.pop()! };
    expect(scanSegment(segmentOf(batches, 0, swapped), SEGMENT, FROM, cipher).tail).toEqual({
      kind: "damaged",
      offset: FROM,
      expected: "a record that was encrypted at this position",
    });
  });
});
