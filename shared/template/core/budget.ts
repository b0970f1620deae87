/**
 * Limits the time and memory that templates need. A few characters of a template can double a text thirty
 * times, and daemons evaluate templates of users.
 */
import { TemplateError } from "./syntax.js";

/** This takes some 100 ms. The largest config, 1 MB, may pass through ten functions. */
const CHARACTERS_MAX = 64 * 1024 * 1024;

/** The cost of each step, in characters that are copied in the same time. */
const STEP_COST = 32;
/** Functions look at each character of their arguments. */
const FUNCTION_COST = 4;

export class TemplateBudget {
  #left: number;

  /** @param characters the number of characters that may be read and written */
  constructor(characters = CHARACTERS_MAX) {
    this.#left = characters;
  }

  /** @throws TemplateError */
  step(): void {
    this.#spend(STEP_COST);
  }

  /** @throws TemplateError */
  write(text: string): void {
    this.#spend(text.length);
  }

  /** @throws TemplateError */
  call(values: readonly unknown[]): void {
    this.#spend(STEP_COST);
    for (const value of values)
      if (typeof value === "string") this.#spend(FUNCTION_COST * value.length);
  }

  #spend(characters: number): void {
    this.#left -= characters;
    if (this.#left < 0) throw new TemplateError("it needs too much time");
  }
}
