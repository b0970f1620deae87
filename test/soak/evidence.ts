/** What a soak has seen from outside. Steps and observers add to it, and the checks judge it. */
import type { Order } from "../../deploy/demo/shop/orders.js";
import { FAILOVER_MS } from "./limits.js";

export const TRAFFIC = ["orders", "uploads"] as const;
export type Traffic = (typeof TRAFFIC)[number];

/** Both ends are Unix times. The end is infinite until it is known. */
export interface Span {
  readonly fromMs: number;
  untilMs: number;
}

/** A time in which `some` visitors may be refused, or in which `all` may be. */
export interface Excuse extends Span {
  readonly traffic: Traffic;
  readonly extent: "some" | "all";
}

/** A time in which a host may not do its part. */
export interface Absence extends Span {
  readonly cause: "fault" | "operator";
  readonly host: string;
}

/** A fault that has lasted long enough to need a person. */
export interface LastingFault extends Span {
  readonly title: string;
  /** The problem that it must open, as `KIND SUBJECT`. */
  readonly problem: string;
  readonly wasProblem: boolean;
}

/** The items that were stored at some moment of the span. */
export interface Reading extends Span {
  readonly traffic: Traffic;
  readonly items: readonly string[];
}

/** A restore, which may discard what was written since its backup. */
export interface Restore extends Span {
  readonly traffic: Traffic;
  readonly backupMs: number;
}

export interface Event {
  readonly atMs: number;
  readonly source: "fault" | "operator" | "command" | "cluster" | "problem" | "visitors" | "soak";
  readonly text: string;
}

export class Evidence {
  readonly events: Event[] = [];
  /** When each step began, from the beginning of the storm, by its number. */
  readonly startsMs: Record<number, number> = {};
  calmBeganMs = Infinity;
  readonly requests: Record<Traffic, readonly Order[]> = { orders: [], uploads: [] };
  /** Each fault lasts until its hosts have recovered. */
  readonly faults: (Span & { readonly hosts: readonly string[] })[] = [];
  readonly lastingFaults: LastingFault[] = [];
  readonly absences: Absence[] = [];
  readonly excuses: Excuse[] = [];
  readonly readings: Reading[] = [];
  readonly restores: Restore[] = [];
  /** Commands whose exit status contradicts the facts, or which have failed without a cause. */
  readonly wrongResults: string[] = [];
  /** Faults that were shorter than Skep tolerates, and yet made their node count as down. */
  readonly overreactions: string[] = [];
  /** Errors that have ended a step. */
  readonly failedSteps: string[] = [];
  readonly endedDaemons: string[] = [];
  /** Commands of the janitor that have failed. */
  readonly failedRemedies: string[] = [];
  readonly #onEvent: (event: Event) => void;

  constructor(onEvent: (event: Event) => void = () => undefined) {
    this.#onEvent = onEvent;
  }

  note(source: Event["source"], text: string): void {
    const event = { atMs: Date.now(), source, text };
    this.events.push(event);
    this.#onEvent(event);
  }

  excuse(traffic: readonly Traffic[], extent: Excuse["extent"], span: Span): void {
    this.excuses.push(...traffic.map((kind) => ({ traffic: kind, extent, ...span })));
  }

  hadHostFaultSince(fromMs: number): boolean {
    return this.faults.some(({ hosts, untilMs }) => hosts.length > 0 && untilMs > fromMs);
  }
}

export function overlap(a: Span, b: Span): boolean {
  return a.fromMs <= b.untilMs && b.fromMs <= a.untilMs;
}

export function without(spans: readonly Span[], removed: Span): Span[] {
  return spans
    .flatMap(({ fromMs, untilMs }) => [
      { fromMs, untilMs: Math.min(untilMs, removed.fromMs) },
      { fromMs: Math.max(fromMs, removed.untilMs), untilMs },
    ])
    .filter(({ fromMs, untilMs }) => fromMs < untilMs);
}

export function withFailover({ fromMs, untilMs }: Span): Span {
  return { fromMs, untilMs: untilMs + FAILOVER_MS };
}

export function spanOf({ endedAtMs, sentAtMs }: Order): Span {
  return { fromMs: sentAtMs, untilMs: endedAtMs };
}

/** What both applications answer to an acknowledged request. Only uploads name their writer. */
export function answerOf({ answer = "" }: Order): { version?: string; writer?: string } {
  return answer.trimEnd().endsWith("}") ? (JSON.parse(answer) as object) : {};
}
