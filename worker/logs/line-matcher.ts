/**
 * Matches log lines against users' regular expressions. A pattern can take exponential time, so all run
 * in one other thread, with a time limit. The thread exists only while it is used.
 */
import { once } from "node:events";
import { Worker } from "node:worker_threads";

import { Limiter } from "../../shared/async/limiter.js";
import { SECOND_MS } from "../../shared/core/time.js";
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import { type LogLine, parseLogPattern } from "../../shared/model/task-log.js";
import type { Clock } from "../../shared/ports/clock.js";

/** The limit for one group of lines. It leaves room for a host that is overloaded. */
const MATCH_LIMIT_MS = 2 * SECOND_MS;
const IDLE_MS = 10 * SECOND_MS;

/**
 * The thread's program. It answers with a result for each text, or with null if the pattern is too
 * expensive.
 */
const PROGRAM = `
const { parentPort } = process.getBuiltinModule("node:worker_threads");
const { createContext, Script } = process.getBuiltinModule("node:vm");
const context = createContext();
const script = new Script("match()");
parentPort.on("message", ({ expression, texts }) => {
  context.match = () => texts.map((text) => expression.test(text));
  try {
    parentPort.postMessage(script.runInContext(context, { timeout: ${MATCH_LIMIT_MS} }));
  } catch {
    parentPort.postMessage(null);
  }
});`;

const DECODER = new TextDecoder();

export class LineMatcher {
  readonly #clock: Clock;
  readonly #lock = new Limiter(1);
  /** The signals of readers whose pattern was too slow. Their other tasks do not try it again. */
  readonly #refused = new WeakSet<AbortSignal>();
  #thread: Worker | undefined;
  #idleTimer: ReturnType<Clock["after"]> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws InvalidArgumentError the pattern is too slow; the signal's reason */
  filter(pattern: string, lines: readonly LogLine[], signal: AbortSignal): Promise<LogLine[]> {
    return this.#lock.run(async () => {
      const results = this.#refused.has(signal) ? null : await this.#match(pattern, lines);
      if (results !== null) return lines.filter((_line, index) => results[index] === true);
      this.#refused.add(signal);
      throw new InvalidArgumentError(
        "the pattern takes too long to match: avoid nested repetitions such as (a+)+",
      );
    }, signal);
  }

  /** Ends the thread. A later call of `filter` starts another. */
  close(): Promise<void> {
    return this.#lock.run(async () => {
      this.#idleTimer?.cancel();
      await this.#thread?.terminate();
      this.#thread = undefined;
    });
  }

  async #match(pattern: string, lines: readonly LogLine[]): Promise<readonly boolean[] | null> {
    const expression = parseLogPattern(pattern);
    const texts = lines.map(({ text }) => DECODER.decode(text).replace(/\r?\n$/, ""));
    this.#idleTimer?.cancel();
    const thread = this.#thread ?? new Worker(PROGRAM, { eval: true, execArgv: [] });
    // A thread that fails is not used again.
    this.#thread = undefined;
    thread.postMessage({ expression, texts });
    const [results] = (await once(thread, "message")) as [readonly boolean[] | null];
    this.#thread = thread;
    this.#idleTimer = this.#clock.after(IDLE_MS, () => void this.close());
    return results;
  }
}
