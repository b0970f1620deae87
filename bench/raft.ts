/**
 * Entries per second that three managers commit, each in its own process, over gRPC and with
 * fdatasync. They are proposed on the leader, as most writes of a scheduler are. Compared with etcd
 * in the same run, whose puts come from clients.
 *
 * Only Skep uses TLS. With `--encrypted`, it commits 0.88 times as much with 64 writers, and 0.99
 * times with 256.
 *
 * Measured once: `fdatasync` on ext4 takes 0.28 ms with a new file size, and 0.16 ms without.
 * CRC-32C in TypeScript reaches 1.2 GB/s.
 */
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { startEtcd } from "./raft/etcd.js";
import type { LoadFigures } from "./raft/member-messages.js";
import { Members } from "./raft/members.js";
import { type Figure, median, type Progress, type Report, type Storage } from "./report.js";

const IN_FLIGHT = [1, 16, 64, 256, 1_024] as const;
const ENTRY_BYTES = 256;
const WARM_UP_MS = 1_000;
const DURATION_MS = 3_000;
/** The median counts, because other programs share the machine. */
const RUNS = 3;
const SYNCS = 300;
const SYNC_BYTES = 4_096;
const MEASURED = [
  { name: "committed_per_s", field: "perSecond", unit: "/s" },
  { name: "p99_ms", field: "p99Ms", unit: "ms" },
  { name: "cpu_us", field: "cpuUs", unit: "us" },
] as const;
/** As ratios to etcd. */
const TO_REACH: Readonly<Record<string, number>> = {
  committed_per_s_1: 1,
  committed_per_s_64: 5,
  committed_per_s_256: 7,
};

export async function benchRaft(progress: Progress, storage: Storage): Promise<Report> {
  const folder = await mkdtemp(join(tmpdir(), "skep-bench-raft-"));
  try {
    const fsyncMs = await fsyncP50Ms(join(folder, "probe"));
    progress(`fsync: ${fsyncMs.toFixed(2)} ms`);
    const figures: Figure[] = [{ name: "fsync_p50_ms", value: fsyncMs, unit: "ms" }];
    const ours = await loadSkep(join(folder, "skep"), storage, progress);
    const etcds = await loadEtcd(progress);
    for (const [inFlight, runs] of ours)
      figures.push(...figuresOf(inFlight, runs, etcds?.get(inFlight)));
    return { bench: "raft", figures };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function loadSkep(
  folder: string,
  storage: Storage,
  progress: Progress,
): Promise<ReadonlyMap<number, readonly LoadFigures[]>> {
  const members = new Members();
  try {
    await members.start(folder, storage);
    return await eachLoad("skep", progress, (order) => members.load(order));
  } finally {
    await members.checkAgreement().finally(() => members.end());
  }
}

/** @returns undefined if etcd is not installed and cannot be downloaded */
async function loadEtcd(
  progress: Progress,
): Promise<ReadonlyMap<number, readonly LoadFigures[]> | undefined> {
  await using members = await startEtcd(progress);
  return members && (await eachLoad("etcd", progress, (order) => members.load(order)));
}

type Load = Parameters<Members["load"]>[0];

/** Interleaved, so that other load on the machine affects all figures alike. */
async function eachLoad(
  who: string,
  progress: Progress,
  load: (order: Load) => Promise<LoadFigures>,
): Promise<Map<number, LoadFigures[]>> {
  const found = new Map<number, LoadFigures[]>(IN_FLIGHT.map((inFlight) => [inFlight, []]));
  for (let run = 0; run < RUNS; run++) {
    for (const inFlight of IN_FLIGHT) {
      const warmUpMs = run === 0 ? WARM_UP_MS : WARM_UP_MS / 4;
      const order = { inFlight, entryBytes: ENTRY_BYTES, warmUpMs, durationMs: DURATION_MS };
      const figures = await load(order);
      found.get(inFlight)?.push(figures);
      const { perSecond, p50Ms, p99Ms, cpuUs } = figures;
      progress(
        `${who}, ${inFlight} in flight: ${perSecond.toFixed(0)}/s, p50 ${p50Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms, ${cpuUs.toFixed(0)} us of CPU`,
      );
    }
  }
  return found;
}

/** Ours are proposed on the leader; etcd's come from clients on the same cores. */
function figuresOf(
  inFlight: number,
  ours: readonly LoadFigures[],
  etcds: readonly LoadFigures[] | undefined,
): Figure[] {
  return MEASURED.map(({ field, name, unit }) => {
    const of = (runs: readonly LoadFigures[]): number => median(runs.map((run) => run[field]));
    const target = TO_REACH[`${name}_${inFlight}`];
    const peers = etcds ? [{ name: "etcd", value: of(etcds), ...(target && { target }) }] : [];
    return { name: `${name}_${inFlight}`, value: of(ours), unit, peers };
  });
}

/** Sequential writes to an allocated file: the upper bound of a log's speed. */
async function fsyncP50Ms(path: string): Promise<number> {
  const file = await open(path, "w");
  try {
    await file.write(Buffer.alloc(SYNCS * SYNC_BYTES), 0);
    await file.sync();
    const tookMs: number[] = [];
    for (let i = 0; i < SYNCS; i++) {
      await file.write(Buffer.alloc(SYNC_BYTES, i), 0, SYNC_BYTES, i * SYNC_BYTES);
      const startMs = performance.now();
      await file.datasync();
      tookMs.push(performance.now() - startMs);
    }
    return median(tookMs);
  } finally {
    await file.close();
  }
}
