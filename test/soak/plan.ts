/** Deals the steps of a storm from its seed. Faults follow each other, and so do the operator's actions. */
import { SECOND_MS } from "../../shared/core/time.js";
import { type Random, seededRandom } from "../../shared/ports/random.js";
import { Choices, type Step, type StepKind } from "./step.js";

export const LANES = ["fault", "operator"] as const;
export type Lane = (typeof LANES)[number];

export interface PlannedStep extends Step {
  readonly number: number;
  readonly lane: Lane;
  /** The earliest start, from the beginning of the storm. */
  readonly atMs: number;
}

/** Pauses between faults leave times in which nothing is excused. */
const LONGEST_PAUSE_S = { fault: 20, operator: 5 };

/** A longer storm of the same seed begins with the same steps, under the same numbers. */
export function planStorm(
  seed: number,
  stormMs: number,
  kinds: Readonly<Record<Lane, readonly StepKind[]>>,
): PlannedStep[] {
  const lanes = LANES.map((lane) => {
    const random = seededRandom(seed).fork(lane);
    return { lane, random, deck: deal(kinds[lane], random), atMs: 0 };
  });
  const steps: PlannedStep[] = [];
  for (;;) {
    const next = lanes.toSorted((a, b) => a.atMs - b.atMs)[0]!;
    const { atMs, deck, lane, random } = next;
    if (atMs >= stormMs) return steps;
    const number = steps.length + 1;
    const step = deck.next().value(new Choices(number, random));
    steps.push({ ...step, number, lane, atMs });
    next.atMs += (step.usualS + random.below(LONGEST_PAUSE_S[lane] + 1)) * SECOND_MS;
  }
}

/** The steps that have begun in an earlier storm, at the times at which they did. */
export function withStarts(
  steps: readonly PlannedStep[],
  startsMs: Readonly<Record<number, number>>,
): PlannedStep[] {
  return steps.flatMap((step) => {
    const atMs = startsMs[step.number];
    return atMs === undefined ? [] : [{ ...step, atMs }];
  });
}

/** Each card has its turn before any has a second one. */
function* deal<T>(cards: readonly T[], random: Random): Generator<T, never> {
  for (;;) {
    const deck = [...cards];
    while (deck.length > 0) yield* deck.splice(random.below(deck.length), 1);
  }
}
