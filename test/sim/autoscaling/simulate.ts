/** `npm run sim -- --scaling`. */
import { fileURLToPath } from "node:url";

import { simulateOperations } from "../operation-seeds.js";
import type { ClusterFlags } from "../whole/simulate.js";
import { replayOf, runSeed } from "./run-seed.js";

/** @returns the exit code */
export function simulateScaling(flags: ClusterFlags): Promise<number> {
  const worker = fileURLToPath(import.meta.resolve("./seed-worker.js"));
  return simulateOperations({ runSeed, replayOf, worker }, flags);
}
