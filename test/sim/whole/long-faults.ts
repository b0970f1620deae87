/** The seeds with a keeper of problems. Their faults last long enough to open some. */
import { type Fault, fault } from "../cluster/faults.js";
import { cutPower } from "./faults.js";

export const FIRST_PROBLEM_SEED = 1_000_000;
const SEEDS = 100_000;

export const LONG_RUN_MS = 180_000;

const HOST_OFF = fault("a host is off for minutes", [130_000, 160_000], ({ workers }) =>
  cutPower(workers[1]!),
);

export const LONG_FAULTS: Readonly<Record<string, Fault>> = { [HOST_OFF.name]: HOST_OFF };

/** One election falls into the host's absence, and one into its recovery. */
export const LONG_EVENTS = [
  { kind: HOST_OFF.name, atMs: 1_000 },
  { kind: "another leads", atMs: 80_000 },
  { kind: "another leads", atMs: 165_000 },
];

export function hasProblems(seed: number): boolean {
  return seed >= FIRST_PROBLEM_SEED && seed < FIRST_PROBLEM_SEED + SEEDS;
}
