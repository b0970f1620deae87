/** What a soak has seen from outside. Steps and observers add to it, and the checks judge it. */
import type { Order } from "../../deploy/demo/shop/orders.js";
import type { StandbyStatus } from "../../shared/docker-api/volume.js";
import { FAILOVER_MS, STUCK_MS } from "./limits.js";

export const TRAFFIC = ["orders", "uploads", "notes"] as const;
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
  /** `managers`: a fault has taken only the host's manager, which visitors do not need. */
  readonly cause: "fault" | "managers" | "operator";
  readonly host: string;
}

/** A fault of hosts, from its beginning until its end. */
export interface HostFault extends Span {
  readonly hosts: readonly string[];
  /** What it does to the tasks that have a standby. `restart`: they go on until `endingMs`. */
  readonly tasks: "lost" | "shut down" | "restart" | "go on";
  /** It takes only `skepd`, and the routers of its hosts go on. */
  readonly stopsSkepd: boolean;
  /** When the first of its nodes was down, if that was before its end. */
  readonly downMs: number | undefined;
  /** When its end began. An engine that starts first stops its containers, which can take their grace period. */
  readonly endingMs: number;
  readonly recoveredMs: number;
}

/**
 * A time in which the notes may have had this current copy, and this state of its standby. It begins with
 * the last look that did not see it, because a fault may hide a change from the observer for a long time.
 */
export interface Placement extends Span {
  readonly host: string;
  readonly copyId: string;
  readonly standbyHost: string | undefined;
  readonly state: StandbyStatus["State"];
}

/** The standby of the notes has become their current copy without the operator. */
export interface Takeover {
  readonly atMs: number;
  readonly from: string;
  readonly to: string;
}

export interface KeptCopy {
  readonly id: string;
  readonly volume: string;
  readonly items: readonly string[];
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
  /** The items in the volume that gets each write first. They were read after the others. */
  readonly drafts?: readonly string[];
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
  readonly requests: Record<Traffic, readonly Order[]> = { orders: [], uploads: [], notes: [] };
  /** Each fault lasts until its hosts have recovered. */
  readonly faults: (Span & { readonly hosts: readonly string[] })[] = [];
  readonly hostFaults: HostFault[] = [];
  readonly lastingFaults: LastingFault[] = [];
  readonly absences: Absence[] = [];
  readonly excuses: Excuse[] = [];
  readonly readings: Reading[] = [];
  readonly restores: Restore[] = [];
  readonly placements: Placement[] = [];
  /** Planned work that has switched the notes to another host, or could have. */
  readonly switches: Span[] = [];
  readonly takeovers: Takeover[] = [];
  readonly keptCopies: KeptCopy[] = [];
  /** Each problem that was open, as `KIND SUBJECT: CAUSE`. */
  readonly problems = new Set<string>();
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

  /** Work may wait for a host, and one rolling reboot can meet all faults of a storm. */
  untilStuckMs(startedMs: number, nowMs = Date.now()): number {
    return this.faults
      .reduce((rest, fault) => without(rest, fault), [{ fromMs: startedMs, untilMs: nowMs }])
      .reduce((leftMs, { fromMs, untilMs }) => leftMs - (untilMs - fromMs), STUCK_MS);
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

/** Whether a restore before the reading may have discarded the request's item. */
export function wasDiscarded(
  request: Order,
  reading: Reading,
  restores: readonly Restore[],
): boolean {
  return restores
    .filter(({ fromMs, traffic }) => traffic === reading.traffic && fromMs < reading.untilMs)
    .some(({ backupMs, untilMs }) => request.endedAtMs >= backupMs && request.sentAtMs <= untilMs);
}

/** What the applications answer to an acknowledged request. The shop names no writer. */
export function answerOf({ answer = "" }: Order): { version?: string; writer?: string } {
  return answer.trimEnd().endsWith("}") ? (JSON.parse(answer) as object) : {};
}
