/** Worker process of `simulate.ts`: runs batches of seeds and reports on each. */
import type { RunReport } from "../operation-seeds.js";
import type { SeedBatch } from "../seed-workers.js";
import { runSeed } from "./run-seed.js";

process.on("message", (batch) => void runBatch(batch as SeedBatch));

async function runBatch({ from, to }: SeedBatch): Promise<void> {
  const reports: RunReport[] = [];
  for (let seed = from; seed < to; seed++) reports.push(await runSeed(seed));
  process.send?.(reports);
}
