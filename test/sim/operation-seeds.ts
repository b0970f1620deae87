/** Runs a simulation of operations for many seeds on all cores, and prints a summary. */
import { runOnWorkers } from "./seed-workers.js";
import type { ClusterFlags } from "./simulation.js";
import type { Violation } from "./whole/check-context.js";

export interface RunReport {
  readonly seed: number;
  readonly violation: Violation | undefined;
  /** Equal for two runs of the same seed. */
  readonly fingerprint: string;
  /** The kind of each operation that has completed. */
  readonly completed: readonly string[];
}

export interface RunOptions {
  /** The numbers of the events that happen; the default is all. */
  readonly only?: readonly number[] | undefined;
  readonly print?: ((line: string) => void) | undefined;
}

interface OperationSimulation {
  readonly runSeed: (seed: number, options: RunOptions) => Promise<RunReport>;
  readonly replayOf: (seed: number) => string;
  /** The path of the program that runs batches of seeds. */
  readonly worker: string;
}

/** @returns the exit code */
export async function simulateOperations(
  { replayOf, runSeed, worker }: OperationSimulation,
  flags: ClusterFlags,
): Promise<number> {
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
    await runOnWorkers(worker, flags, (reports) => (reports as RunReport[]).forEach(take));
  }
  const completed = [...counts].map(([kind, count]) => `${kind} ${count}`).sort();
  console.log(
    `${seeds} clusters have completed ${completed.join(", ")}; ${failed.length} failed ${failed.join(", ")}`,
  );
  return failed.length > 0 ? 1 : 0;
}
