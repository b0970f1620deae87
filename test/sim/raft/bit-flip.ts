/**
 * A disk alters synced data while its host is down. The manager must detect the damage: it does not
 * start then, and counts as lost. If it starts anyway, its log must be unchanged.
 */
import type { MemberId } from "../../../manager/raft/core/member-id.js";
import { ENCRYPTION_HEADER_BYTES } from "../../../manager/raft/encryption/disk-encryption.js";
import { DamagedLogError } from "../../../manager/raft/files/log-errors.js";
import { bytesOf, byteView, readHeader } from "../../../manager/raft/log/core/record.js";
import {
  decodeSegmentHeader,
  parseSegmentName,
  SEGMENT_HEADER_BYTES,
} from "../../../manager/raft/log/core/segment-header.js";
import { LogFile } from "../../../manager/raft/log/log-file.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { encryptionOf } from "../disk-encryption.js";
import { contentsOf } from "../log-model.js";
import { loseAll } from "../power-cut.js";
import { SimulatedDisk } from "../simulated-disk.js";
import type { Fault } from "./plan.js";
import type { SimCluster } from "./sim-cluster.js";
import type { SimHost } from "./sim-host.js";

type Files = ReadonlyMap<string, Uint8Array>;

export function flipBit(
  cluster: SimCluster,
  host: SimHost,
  fault: Fault,
): (() => void) | undefined {
  if (!mayLose(cluster, host.id)) return undefined;
  host.crash(loseAll);
  const before = host.disk.files();
  const after = host.disk.files();
  // Of the other files, the key file is the only one without a checksum in its header.
  const paths = [...after.keys()].filter((path) => !path.endsWith(".json")).sort();
  const path = paths[fault.other % Math.max(1, paths.length)];
  const bytes = path === undefined ? undefined : after.get(path);
  const at = bytes === undefined ? undefined : offsetIn(path as string, bytes, fault.amount);
  if (bytes === undefined || at === undefined) return () => host.start();
  bytes[at] = (bytes[at] as number) ^ (1 << (fault.pick % 8));
  cluster.trace.print(`${host.id}: byte ${at} of ${path as string} is altered`);
  host.disk = new SimulatedDisk({}, after);
  host.flipped = true;
  void compare(cluster, host.id, { before, after });
  return () => host.start();
}

/** The fault model allows such disks on a minority of hosts. */
function mayLose(cluster: SimCluster, id: MemberId): boolean {
  const halves = cluster.recentMemberships.flatMap(({ voters, outgoing }) => [voters, outgoing]);
  return halves.every((half) => {
    const lost = half.filter((voter) => voter === id || cluster.host(voter)?.mayBeLost === true);
    return lost.length === 0 || lost.length <= (half.length - 1) / 2;
  });
}

/**
 * Excludes the last batch of the log: without a sync marker, damage there looks like a torn write
 * (see `scan-segment.ts`).
 */
function offsetIn(path: string, bytes: Uint8Array, amount: number): number | undefined {
  const at = Math.floor((amount / 1_000) * bytes.length);
  const name = parseSegmentName(path.slice(path.lastIndexOf("/") + 1));
  if (bytes.length === 0 || name === undefined) return bytes.length === 0 ? undefined : at;
  const { from, to } = lastBatchOf(bytes, name.segment);
  return at >= from && at < to ? undefined : at;
}

/** The headers of records are not encrypted. */
function lastBatchOf(bytes: Uint8Array, segment: number): { from: number; to: number } {
  const header = decodeSegmentHeader(bytes);
  const isEncrypted = "content" in header && header.content === "encrypted";
  const batch = { from: SEGMENT_HEADER_BYTES, to: SEGMENT_HEADER_BYTES };
  for (let at = SEGMENT_HEADER_BYTES + (isEncrypted ? ENCRYPTION_HEADER_BYTES : 0); ;) {
    const record = readHeader(byteView(bytes), at, { segment, offset: at });
    if (record === undefined) return batch;
    at += bytesOf(record);
    if (record.lastOfBatch) Object.assign(batch, { from: record.durableBytes, to: at });
  }
}

async function compare(
  { facts }: SimCluster,
  id: MemberId,
  files: { readonly before: Files; readonly after: Files },
): Promise<void> {
  const [before, after] = [await logOf(files.before), await logOf(files.after)];
  if (after === undefined || before === after) return;
  facts.violated("altered data is detected", `${id} would continue with an altered log`);
}

/** @returns undefined if the log is rejected as damaged. */
async function logOf(files: Files): Promise<string | undefined> {
  const disk = new SimulatedDisk({}, files);
  const options = { disk, folder: "/raft/log", logger: silentLogger, onFatal: () => undefined };
  const encryption = encryptionOf(disk);
  try {
    const { entries, ...rest } = await contentsOf(await LogFile.open({ ...options, encryption }));
    return JSON.stringify([rest, [...entries]]);
  } catch (error) {
    if (error instanceof DamagedLogError) return undefined;
    throw error;
  }
}
