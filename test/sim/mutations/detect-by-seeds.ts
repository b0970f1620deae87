/** Searches for a simulation seed that detects a mutant. */
import { fork } from "node:child_process";
import { join } from "node:path";

import { patienceMs } from "../../setup/patience.js";
import type { RunReport } from "../raft/run-seed.js";
import type { SeedBatch } from "../seed-workers.js";
import { CLUSTER_SEEDS, RAFT_SEEDS } from "../suite-seeds.js";
import type { Detection, Simulation } from "./mutant.js";

const SIMULATIONS = {
  simulation: { program: "dist/test/sim/raft/seed-worker.js", suite: RAFT_SEEDS },
  "cluster simulation": { program: "dist/test/sim/whole/seed-worker.js", suite: CLUSTER_SEEDS },
};

/** A run takes about a second; one that takes this long has hung. */
const RUN_LIMIT_MS = 60_000;
/** Errors caused by the mutant's code itself, such as an undefined name. */
const NO_BUG = /ReferenceError|SyntaxError|ERR_MODULE_NOT_FOUND/;

interface FailedSeed {
  readonly seed: number;
  readonly property: string;
  readonly detail: string;
}

/**
 * Tries the gate's seeds before the others, so that the tier is the lowest one that detects it.
 * @param lastSeed detected the mutant last time, and is tried first within its tier
 * @returns undefined if no seed detects it
 */
export async function detectBySeeds(
  root: string,
  simulation: Simulation,
  lastSeed: number | undefined,
): Promise<Detection | undefined> {
  const { program, suite } = SIMULATIONS[simulation];
  const seeds = [suite.gate, suite.release].flatMap((tier) => [
    ...tier.filter((seed) => seed === lastSeed),
    ...tier,
  ]);
  const failed = await firstFailure(join(root, program), [...new Set(seeds)]);
  if (failed === undefined) return undefined;
  const { seed, property, detail } = failed;
  if (NO_BUG.test(detail)) throw new Error(detail);
  const tier = suite.gate.includes(seed) ? "gate" : "nightly";
  return { tier, violation: { seed, property }, detail };
}

function firstFailure(program: string, seeds: readonly number[]): Promise<FailedSeed | undefined> {
  const left = [...seeds];
  const child = fork(program, [], { stdio: ["ignore", "ignore", "pipe", "ipc"] });
  let seed = 0;
  let output = "";
  let limit: NodeJS.Timeout | undefined;
  child.stderr?.on("data", (chunk: Buffer) => (output += chunk.toString()));
  return new Promise((resolve, reject) => {
    const end = (violation?: Omit<FailedSeed, "seed">): void => {
      clearTimeout(limit);
      child.kill("SIGKILL");
      resolve(violation && { ...violation, seed });
    };
    const next = (): void => {
      const following = left.shift();
      if (following === undefined) {
        end();
        return;
      }
      seed = following;
      clearTimeout(limit);
      const hung = { property: "a run ends", detail: "it hangs" };
      limit = setTimeout(() => end(hung), patienceMs(RUN_LIMIT_MS));
      const batch: SeedBatch = { from: seed, to: seed + 1 };
      child.send(batch);
    };
    child.on("message", (reports) => {
      const [report] = reports as RunReport[];
      if (report?.violation === undefined) next();
      else end(report.violation);
    });
    child.on("error", reject);
    child.on("close", () => end({ property: "the simulation does not crash", detail: output }));
    next();
  });
}
