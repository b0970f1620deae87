/** Tests of a simulation whose run is determined by a seed. */
import { expect, test } from "vitest";

export interface SeededSimulation {
  run(seed: number): Promise<{ readonly violation?: unknown }>;
  /** The command that runs a seed again. */
  replay(seed: number): string;
}

export function testSeeds(seeds: readonly number[], simulation: SeededSimulation): void {
  test.each(seeds)("hold all invariants (seed %i)", async (seed) => {
    const { violation } = await simulation.run(seed);
    expect(violation, simulation.replay(seed)).toBeUndefined();
  });
}

export function testDeterminism(seeds: readonly number[], simulation: SeededSimulation): void {
  test.each(seeds)("behave identically for the same seed (%i)", async (seed) => {
    const [one, other] = [await simulation.run(seed), await simulation.run(seed)];
    expect(other).toEqual(one);
  });
}
