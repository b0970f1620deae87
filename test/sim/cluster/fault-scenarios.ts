/** Fault scenarios for simulated clusters, and the parameters that the seed determines. */
import {
  ENGINE_RESTARTS,
  type Fault,
  HARMLESS,
  ISOLATED,
  LEADER_HANGS,
  LEADER_LOST,
  LOSE_ENGINE,
  LOSE_HOST,
  MISLEAD_WITNESSES,
} from "./faults.js";
import type { Simulation } from "./run-simulation.js";

export const FAULT_SCENARIOS = [
  "harmless",
  "any",
  "leader-lost",
  "isolated",
  "volumes",
  "witnesses",
] as const;
export type FaultScenario = (typeof FAULT_SCENARIOS)[number];

const FAULTS: Readonly<Record<FaultScenario, readonly Fault[]>> = {
  /** No node is lost: none may be marked down, and no task may move. */
  harmless: [...HARMLESS, ...ENGINE_RESTARTS],
  any: [...HARMLESS, ...LOSE_HOST, ...LOSE_ENGINE],
  "leader-lost": [LEADER_LOST, LEADER_HANGS, ...HARMLESS],
  isolated: [...HARMLESS, ISOLATED],
  /** Tasks have local volumes, which must not be left behind. */
  volumes: [...HARMLESS, ...LOSE_HOST],
  /** The other scenarios have none, and test the limits that apply then. */
  witnesses: [...HARMLESS, ...LOSE_HOST, ...MISLEAD_WITNESSES],
};

export function simulationOf(kind: FaultScenario, number: number): Simulation {
  const others = kind === "leader-lost" ? 1 : 0;
  // The mass-failure guard needs at least six silent nodes.
  const fewest = kind === "isolated" ? 6 : 3;
  const managers = 1 + others + (number % (3 - others));
  return {
    seed: `${kind} ${number}`,
    faults: FAULTS[kind],
    volumes: kind === "volumes" ? ["data"] : [],
    managers,
    workers: fewest + (number % 7),
    ownWorkers: kind === "witnesses" ? managers : number % 2,
    hasWitnesses: kind === "witnesses",
  };
}
