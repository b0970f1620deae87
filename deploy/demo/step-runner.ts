/** Runs the demo's steps and prints each with its duration. */
import type { Clock } from "../../shared/ports/clock.js";
import { DemoFailure } from "./demo-failure.js";
import type { DemoContext, DemoStep } from "./steps.js";

/** Carriage return and EL (ECMA-48): clears the current line. */
const CLEAR_LINE = "\r\u001b[2K";
const TIME_WIDTH = 7;

export class StepRunner {
  readonly #stream: NodeJS.WriteStream;
  readonly #clock: Clock;

  constructor(stream: NodeJS.WriteStream, clock: Clock) {
    this.#stream = stream;
    this.#clock = clock;
  }

  print(line: string): void {
    this.#stream.write(`${line}\n`);
  }

  printError(message: string): void {
    if (this.#stream.isTTY) this.#stream.write("\n");
    process.stderr.write(`demo: ${message}\n`);
  }

  /** @throws DemoFailure if a step failed. */
  async runSteps(steps: readonly DemoStep[], context: DemoContext): Promise<void> {
    for (const step of steps) await this.#runStep(step, context);
  }

  /** Runs a step. On a terminal, it also shows the step in progress. */
  async #runStep({ doing, done, act, result }: DemoStep, context: DemoContext): Promise<void> {
    const beganMs = this.#clock.nowMs();
    if (this.#stream.isTTY) this.#stream.write(`${"…".padStart(TIME_WIDTH)}  ${doing}`);
    try {
      await act(context);
    } catch (cause) {
      if (!(cause instanceof DemoFailure)) throw cause;
      throw new DemoFailure(`while ${doing}: ${cause.message}`, { cause });
    }
    const seconds = ((this.#clock.nowMs() - beganMs) / 1000).toFixed(1);
    if (this.#stream.isTTY) this.#stream.write(CLEAR_LINE);
    this.print(`${`${seconds} s`.padStart(TIME_WIDTH)}  ${done}`);
    for (const line of (await result?.(context)) ?? [])
      this.print(`${" ".repeat(TIME_WIDTH)}    ${line}`);
  }
}
