/** Invariant: no address, VNI or published port has two owners. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";

import {
  leaderChange,
  managerRestart,
  newSimulation,
  ordinaryStep,
} from "../../../test/allocation-steps.js";
import { byTier } from "../../../test/setup/tier.js";

describe("for any sequence of changes", () => {
  test("nothing has two owners, and released addresses and ports are not reused for a minute", async () => {
    await fc.assert(
      fc.property(fc.array(ordinaryStep, { minLength: 20, maxLength: 120 }), (steps) => {
        const world = newSimulation();
        for (const step of steps) {
          step(world);
          world.checkOwnership();
        }
      }),
      { numRuns: byTier({ gate: 30, release: 150 }) },
    );
  });

  test("the same holds across leader changes and manager restarts", async () => {
    const steps = fc.array(
      fc.oneof(
        { weight: 10, arbitrary: ordinaryStep },
        { weight: 2, arbitrary: leaderChange },
        { weight: 1, arbitrary: managerRestart },
      ),
      {
        minLength: 20,
        maxLength: 120,
      },
    );
    await fc.assert(
      fc.property(steps, (all) => {
        const world = newSimulation();
        for (const step of all) {
          step(world);
          world.checkOwnership();
        }
      }),
      { numRuns: byTier({ gate: 30, release: 150 }) },
    );
  });

  test("a second pass changes nothing", async () => {
    await fc.assert(
      fc.property(fc.array(ordinaryStep, { minLength: 10, maxLength: 60 }), (steps) => {
        const world = newSimulation();
        for (const step of steps) step(world);
        world.allocateAll();
        const { sequence } = world.view;
        world.changeLeader();
        world.allocateAll();
        expect(world.view.sequence).toBe(sequence);
      }),
      { numRuns: byTier({ gate: 12, release: 60 }) },
    );
  });
});
