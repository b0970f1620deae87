/** `npm run sim -- --month`. */
import { fileURLToPath } from "node:url";

import { simulateOperations } from "../operation-seeds.js";
import type { Simulation } from "../simulation.js";
import { replayOf, runSeed } from "./run-seed.js";

const worker = fileURLToPath(import.meta.resolve("./seed-worker.js"));

export const simulation: Simulation = {
  summary: "a month of healthy operation, which must open no problem",
  run: (flags) => simulateOperations({ runSeed, replayOf, worker }, flags),
};
