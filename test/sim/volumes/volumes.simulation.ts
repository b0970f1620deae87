/** `npm run sim -- --volumes`. */
import { fileURLToPath } from "node:url";

import { simulateOperations } from "../operation-seeds.js";
import type { Simulation } from "../simulation.js";
import { replayOf, runSeed } from "./run-seed.js";

const worker = fileURLToPath(import.meta.resolve("./seed-worker.js"));

export const simulation: Simulation = {
  summary: "clusters with volumes: backups, restores, recoveries and moves",
  run: (flags) => simulateOperations({ runSeed, replayOf, worker }, flags),
};
