/** The memory kills that a node reports. A repeated kill does not change the report. */
import { HOUR_MS, MINUTE_MS } from "../../../shared/core/time.js";
import type { MemoryKill } from "../../../shared/docker-api/node-spec.js";

/** A service's kill is reported this long, so a slow leak stays one problem from kill to kill. */
const SERVICE_KEPT_MS = HOUR_MS;
/** The kill of a build or a helper is reported only briefly, because these are not restarted. */
const OTHER_KEPT_MS = 2 * MINUTE_MS;
/** This limit bounds the size of the node's description. */
const MAX_KILLS = 32;

export class RecentKills {
  /** The kills, oldest first. */
  readonly #kills = new Map<string, { readonly kill: MemoryKill; readonly untilMs: number }>();

  add(kill: MemoryKill, nowMs: number): void {
    const key = `${kill.ServiceID ?? ""}/${kill.Revision ?? 0}/${kill.Limit ?? ""}`;
    const keptMs = kill.ServiceID === undefined ? OTHER_KEPT_MS : SERVICE_KEPT_MS;
    this.#kills.delete(key);
    this.#kills.set(key, { kill, untilMs: nowMs + keptMs });
    for (const old of [...this.#kills.keys()].slice(0, -MAX_KILLS)) this.#kills.delete(old);
  }

  list(nowMs: number): MemoryKill[] {
    return [...this.#kills]
      .filter(([, { untilMs }]) => nowMs < untilMs)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([, { kill }]) => kill);
  }
}
