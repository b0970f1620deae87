/**
 * One process of a manager, from start to end, with a clock that runs a little fast or slow. It can
 * be stopped (a long garbage collection, swapping): timers and messages wait then, and when it
 * continues, timers run first, as in Node's event loop. Once it is killed, nothing of it runs
 * again.
 */
import type { Clock, Timer } from "../../../shared/ports/clock.js";
import type { Random } from "../../../shared/ports/random.js";
import { sleepOn } from "../../../shared/ports/sleep-on.js";
import type { Timeline } from "./timeline.js";

/**
 * Maximum duration of an event loop turn; messages that arrive in the meantime share the next one.
 */
const TURN_MS = 2;

export interface ClockError {
  /** Speed of its clock relative to simulated time; 1: exact. */
  readonly rate: number;
  /** Error of its wall clock. */
  readonly wallOffsetMs: number;
}

/** A process as seen from outside. */
export interface HostProcess {
  readonly state: "awake" | "stopped" | "dead";
  /** Delivers an external event once the process is awake; never if it is dead. */
  enter(callback: () => void): void;
}

export class SimProcess implements Clock, HostProcess {
  #clock: ClockError = { rate: 1, wallOffsetMs: 0 };
  /** `catching-up`: it continues, and processes in order the events that waited. */
  #state: "awake" | "stopped" | "catching-up" | "dead" = "awake";
  readonly #world: Timeline;
  readonly #random: Random;
  readonly #onRun: () => void;
  readonly #onThrow: (error: unknown) => void;
  readonly #due: (() => void)[] = [];
  readonly #arrived: (() => void)[] = [];
  #localMs = 0;
  #awakeSinceMs = 0;
  #worldMs: number;

  constructor(options: {
    readonly world: Timeline;
    readonly random: Random;
    /** Called before each callback. */
    readonly onRun: () => void;
    /** An uncaught exception, which would end a real process. */
    readonly onThrow: (error: unknown) => void;
  }) {
    const { world, random, onRun, onThrow } = options;
    this.#world = world;
    this.#random = random;
    this.#onRun = onRun;
    this.#onThrow = onThrow;
    this.#worldMs = world.nowMs;
    this.#awakeSinceMs = world.nowMs;
  }

  get state(): "awake" | "stopped" | "dead" {
    return this.#state === "catching-up" ? "awake" : this.#state;
  }

  setClock(clock: ClockError): void {
    // A new rate applies from now on: the clock never goes back.
    this.nowMs();
    this.#clock = clock;
  }

  /** In simulated time; events from before may still wait. */
  get awakeSinceMs(): number {
    return this.#awakeSinceMs;
  }

  nowMs(): number {
    this.#localMs += (this.#world.nowMs - this.#worldMs) * this.#clock.rate;
    this.#worldMs = this.#world.nowMs;
    return this.#localMs;
  }

  wallMs(): number {
    return this.#world.nowMs + this.#clock.wallOffsetMs;
  }

  after(delayMs: number, callback: () => void): Timer {
    let wanted = true;
    const fire = (): void => {
      if (!wanted || this.#state === "dead") return;
      if (this.#state === "awake") this.#run(callback);
      else this.#due.push(() => wanted && callback());
    };
    const appointment = this.#world.after(delayMs / this.#clock.rate, fire);
    return {
      cancel: () => {
        wanted = false;
        appointment.cancel();
      },
    };
  }

  sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    return sleepOn(this, delayMs, signal);
  }

  /** Like `setImmediate`: events that arrive before `turn` runs are included. */
  defer(turn: () => void): void {
    this.#world.after(this.#random.below(TURN_MS * 1000) / 1000, () => this.enter(turn));
  }

  /** Delivers an external event: a message, or a result of the disk. */
  enter(callback: () => void): void {
    if (this.#state === "dead") return;
    if (this.#state === "awake") this.#run(callback);
    else this.#arrived.push(callback);
  }

  stop(): void {
    if (this.#state !== "dead") this.#state = "stopped";
  }

  resume(): void {
    if (this.#state !== "stopped") return;
    this.#state = "catching-up";
    this.#awakeSinceMs = this.#world.nowMs;
    this.#catchUp();
  }

  kill(): void {
    this.#state = "dead";
  }

  #run(callback: () => void): void {
    this.#onRun();
    try {
      callback();
    } catch (error) {
      this.#onThrow(error);
    }
  }

  /** Runs one callback at a time, each with its promise callbacks. */
  #catchUp(): void {
    if (this.#state !== "catching-up") return;
    const next = this.#due.shift() ?? this.#arrived.shift();
    if (next === undefined) {
      this.#state = "awake";
      this.#awakeSinceMs = this.#world.nowMs;
      return;
    }
    this.#run(next);
    this.#world.after(0, () => this.#catchUp());
  }
}
