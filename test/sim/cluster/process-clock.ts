/**
 * Time as seen by one simulated process. A stopped process (SIGSTOP, a long garbage collection,
 * swapping) delays its timers and incoming messages; after it resumes, timers run first, as in
 * Node's event loop. A killed process runs nothing any more. Timers may be late, as on a busy event
 * loop.
 */
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { Random } from "../../../shared/ports/random.js";
import { sleepOn } from "../../../shared/ports/sleep-on.js";

export class ProcessClock implements Clock {
  /** Maximum delay of timers. */
  lagMs = 0;
  /** `catching-up`: resumed, and handling what was delayed, in order. */
  #state: "awake" | "stopped" | "catching-up" | "dead" = "awake";
  readonly #world: Clock;
  readonly #random: Random;
  readonly #due: (() => void)[] = [];
  readonly #arrived: (() => void)[] = [];
  readonly #mourners = new Set<() => void>();

  constructor(world: Clock, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  get state(): "awake" | "stopped" | "dead" {
    return this.#state === "catching-up" ? "awake" : this.#state;
  }

  nowMs(): number {
    return this.#world.nowMs();
  }

  wallMs(): number {
    return this.#world.wallMs();
  }

  after(delayMs: number, callback: () => void): Timer {
    let wanted = true;
    const fire = (): void => {
      if (!wanted || this.#state === "dead") return;
      if (this.#state === "awake") callback();
      else this.#due.push(() => wanted && callback());
    };
    const lateMs = this.lagMs === 0 ? 0 : this.#random.below(this.lagMs);
    const timer = this.#world.after(delayMs + lateMs, fire);
    return {
      cancel: () => {
        wanted = false;
        timer.cancel();
      },
    };
  }

  sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    return sleepOn(this, delayMs, signal);
  }

  /** Like `sleep`, for work that nothing aborts. */
  wait(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** Delivers something from outside: a message, or the result of a disk or engine operation. */
  enter(callback: () => void): void {
    if (this.#state === "dead") return;
    if (this.#state === "awake") callback();
    else this.#arrived.push(callback);
  }

  /** Delivers the result of an outside operation; never, if the process has died. */
  async deliver<T>(promise: Promise<T>): Promise<T> {
    await Promise.allSettled([promise]);
    await new Promise<void>((resolve) => {
      this.enter(resolve);
    });
    return await promise;
  }

  stop(): void {
    if (this.#state !== "dead") this.#state = "stopped";
  }

  resume(): void {
    if (this.#state !== "stopped") return;
    this.#state = "catching-up";
    this.#catchUp();
  }

  kill(): void {
    this.#state = "dead";
    for (const mourn of this.#mourners) mourn();
    this.#mourners.clear();
  }

  /** @returns a function that removes the callback */
  onDeath(callback: () => void): () => void {
    this.#mourners.add(callback);
    return () => void this.#mourners.delete(callback);
  }

  /** Runs the delayed callbacks one by one, each including its microtasks. */
  #catchUp(): void {
    if (this.#state !== "catching-up") return;
    const next = this.#due.shift() ?? this.#arrived.shift();
    if (next === undefined) {
      this.#state = "awake";
      return;
    }
    next();
    this.#world.after(0, () => this.#catchUp());
  }
}
