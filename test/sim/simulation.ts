/** A subject of `npm run sim`. The file `NAME.simulation.ts` exports one, which `--NAME` chooses. */
import type { Seeds } from "./seed-workers.js";

export interface Simulation {
  /** The help of its flag. */
  readonly summary: string;
  /** @returns the exit code */
  run(flags: ClusterFlags): Promise<number>;
}

export interface ClusterFlags extends Seeds {
  readonly trace?: true;
  readonly only?: readonly number[];
}
