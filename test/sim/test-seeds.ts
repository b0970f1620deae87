/** Tests that simulations with these seeds keep all invariants. */
import { expect, test } from "vitest";

const SEEDS_PER_TEST = 5;

export interface SeededSimulation {
  run(seed: number): Promise<{ readonly violation?: unknown }>;
  /** The command that runs a seed again. */
  replay(seed: number): string;
}

export function testSeeds(seeds: readonly number[], simulation: SeededSimulation): void {
  const firsts = seeds.filter((_, i) => i % SEEDS_PER_TEST === 0);
  test.each(firsts)(
    "hold all invariants (%i and the following seeds)",
    async (first) => {
      const from = seeds.indexOf(first);
      for (const seed of seeds.slice(from, from + SEEDS_PER_TEST)) {
        const { violation } = await simulation.run(seed);
        expect(violation, simulation.replay(seed)).toBeUndefined();
      }
    },
  );
}
