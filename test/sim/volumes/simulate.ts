/** Runs the simulation of volumes for many seeds on all cores, and prints a summary. */
import { fileURLToPath } from "node:url";

import { runOnWorkers } from "../seed-workers.js";
import type { ClusterFlags } from "../whole/simulate.js";
import { replayOf, type RunReport, runSeed } from "./run-seed.js";

const WORKER = fileURLToPath(import.meta.resolve("./seed-worker.js"));

/** @returns the exit code */
export async function simulateVolumes(flags: ClusterFlags): Promise<number> {
  const { from, only, seeds, trace } = flags;
  const failed: number[] = [];
  const counts = new Map<string, number>();
  const take = ({ completed, seed, violation }: RunReport): void => {
    for (const kind of completed) counts.set(kind, (counts.get(kind) ?? 0) + 1);
    if (violation === undefined) return;
    failed.push(seed);
    console.log(`seed ${seed}: ${violation.property}\n  ${violation.detail}\n  ${replayOf(seed)}`);
  };
  if (trace ?? only) {
    const options = { only, print: trace && console.log };
    for (let seed = from; seed < from + seeds; seed++) take(await runSeed(seed, options));
  } else {
    await runOnWorkers(WORKER, flags, (reports) => (reports as RunReport[]).forEach(take));
  }
  const completed = [...counts].map(([kind, count]) => `${kind} ${count}`).sort();
  console.log(
    `${seeds} clusters have completed ${completed.join(", ")}; ${failed.length} failed ${failed.join(", ")}`,
  );
  return failed.length > 0 ? 1 : 0;
}
