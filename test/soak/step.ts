/** A fault, or an action of the operator, and the choices from which its seed makes it. */
import type { Random } from "../../shared/ports/random.js";
import type { Site } from "./site/site.js";

export interface Step {
  readonly title: string;
  /** The plan leaves this much time for it. If it takes longer, the next steps of its lane begin late. */
  readonly usualS: number;
  run(site: Site): Promise<void>;
}

export type StepKind = (choices: Choices) => Step;

export class Choices {
  /** The number of the step in its plan. */
  readonly number: number;
  readonly #random: Random;

  constructor(number: number, random: Random) {
    this.number = number;
    this.#random = random;
  }

  oneOf<const T>(options: readonly T[]): T {
    return options[this.#random.below(options.length)]!;
  }

  /** Both bounds are included. */
  between(least: number, most: number): number {
    return least + this.#random.below(most - least + 1);
  }
}
