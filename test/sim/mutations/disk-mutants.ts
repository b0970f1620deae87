/** Mutants of the log and the snapshots on disk, which show after a crash. */
import type { Mutant } from "./mutant.js";

const RAFT = "manager/raft";

export const DISK_MUTANTS: readonly Mutant[] = [
  {
    name: "the log is not synced",
    file: "manager/raft/log/segment-chain.ts",
    find: "const { offsets } = await segment.write(records);\n    await segment.sync();",
    replace: "const { offsets } = await segment.write(records);",
    caughtBy: "simulation",
  },
  {
    name: "a torn record is accepted",
    file: "manager/raft/log/core/record.ts",
    find: "if (crc32c(source.bytes, from, to) !== header.payloadCrc) return undefined;",
    replace: "",
    caughtBy: "simulation",
  },
  {
    name: "a batch is recovered partially",
    file: "manager/raft/log/core/scan-segment.ts",
    find: "if (!header.lastOfBatch) continue;",
    replace: "",
    caughtBy: "manager/raft/log/log-file.damage.test.ts",
  },
  {
    name: "corruption is treated as a torn write",
    file: "manager/raft/log/core/scan-segment.ts",
    find: "if (header !== undefined && header.durableBytes > bad) return true;",
    replace: "if (header !== undefined && header.durableBytes > Infinity) return true;",
    caughtBy: "simulation",
  },
  {
    name: "a new segment's name is not synced",
    file: "manager/raft/log/segment.ts",
    find: "    await syncFolder(disk, folder);\n    return segment;",
    replace: "    return segment;",
    caughtBy: "simulation",
  },
  {
    name: "a new segment is renamed before it is durable",
    file: "manager/raft/log/segment.ts",
    find: "      await segment.sync();\n      await disk.rename",
    replace: "      await disk.rename",
    caughtBy: "simulation",
  },
  {
    name: "a segment is not marked as continued",
    file: "manager/raft/log/segment-chain.ts",
    find: 'await full.write([{ kind: "rolled" }]);\n      await full.sync();',
    replace: 'await full.write([{ kind: "rolled" }]);',
    caughtBy: "simulation",
  },
  {
    name: "entries after a replaced one stay in the log",
    file: "manager/raft/log/core/entry-index.ts",
    find: "if (entry.index <= this.lastIndex) this.#dropFrom(entry.index - this.#firstIndex);",
    replace:
      "if (entry.index < this.lastIndex) { this.#terms[entry.index - this.#firstIndex] = entry.term; this.#segments[entry.index - this.#firstIndex] = entry.segment; this.#offsets[entry.index - this.#firstIndex] = entry.offset; this.#endOffsets[entry.index - this.#firstIndex] = entry.endOffset; return; } if (entry.index === this.lastIndex) this.#dropFrom(entry.index - this.#firstIndex);",
    caughtBy: "simulation",
  },
  {
    name: "segments are removed up to an incomplete snapshot",
    file: "manager/raft/snapshots/compactor.ts",
    find: "await log.truncatePrefix(Math.min(older.index, slow));",
    replace: "await log.truncatePrefix(newest.index);",
    caughtBy: "manager/raft/raft-member.test.ts",
  },
  {
    name: "a snapshot is renamed before it is synced",
    file: "manager/raft/snapshots/snapshot-writer.ts",
    find: "    await this.#flush();\n    await this.#sync();\n  }",
    replace: "    await this.#flush();\n  }",
    caughtBy: "simulation",
  },
  {
    name: "a failed sync is retried",
    file: "manager/raft/log/segment.ts",
    find: "    try {\n      await this.#file.sync();\n    } catch (cause) {",
    replace:
      "    try {\n      await this.#file.sync().catch(() => this.#file.sync());\n    } catch (cause) {",
    caughtBy: "simulation",
  },
  {
    name: "a full disk loses queued writes",
    file: `${RAFT}/write-queue.ts`,
    find: 'if (item.state === "disk-full") item.state = "waiting";',
    replace: 'if (item.state === "disk-full") item.state = "done";',
    caughtBy: "simulation",
  },
  {
    name: "writes lost by a failed sync are not repeated at a restart",
    file: "manager/raft/log/recover-log.ts",
    find: "await file.write(provenOffset, bytes.subarray(provenOffset, endOffset));",
    replace: "",
    caughtBy: "simulation",
  },
  {
    name: "an encryption key is used before its file is synced",
    file: "manager/raft/encryption/key-store.ts",
    find: "await file.sync().catch(",
    replace: "await Promise.resolve().catch(",
    caughtBy: "manager/raft/log/log-file.sim.test.ts",
  },
  {
    name: "an encryption key is used before the name of its file is synced",
    file: "manager/raft/encryption/key-store.ts",
    find: "await disk.syncFolder(dir).catch(",
    replace: "await Promise.resolve().catch(",
    caughtBy: "manager/raft/log/log-file.sim.test.ts",
  },
];
