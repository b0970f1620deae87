/**
 * Has each standby pull the images of its services, so that a takeover or a switch does not wait for
 * a registry. A failed pull only costs that time. Exists for one term of leadership.
 */
import type { NodeId } from "../../shared/model/ids.js";
import type { StoreEvent } from "../store/core/change.js";
import { recordChange } from "../store/records/core/read-records.js";
import type { StoreReader } from "../store/store-access.js";
import type { AgentConnection } from "./agent-connection.js";
import { standbyImages } from "./core/standby-images.js";

export interface StandbyPrefetcherOptions {
  readonly store: Pick<StoreReader, "committed">;
  readonly sessions: ReadonlyMap<NodeId, Pick<AgentConnection, "prefetch">>;
}

export class StandbyPrefetcher {
  readonly #options: StandbyPrefetcherOptions;
  /** The revisions that each standby was asked for in its present session. */
  #asked = new Map<NodeId, Set<string>>();

  constructor(options: StandbyPrefetcherOptions) {
    this.#options = options;
  }

  sessionStarted(nodeId: NodeId): void {
    // The agents of a large cluster all connect after an election, and few of them are standbys.
    if (this.#asked.delete(nodeId)) this.send();
  }

  observe(events: readonly StoreEvent[]): void {
    if (events.some(mayChangeImages)) this.send();
  }

  /** Without standbys, this reads no volume. */
  send(): void {
    const { sessions, store } = this.#options;
    const before = this.#asked;
    this.#asked = new Map();
    for (const { nodeId, request } of standbyImages(store.committed)) {
      const { revision } = request;
      const asked = this.#asked.get(nodeId) ?? new Set();
      if (!asked.has(revision) && before.get(nodeId)?.has(revision) !== true)
        sessions.get(nodeId)?.prefetch(request);
      this.#asked.set(nodeId, asked.add(revision));
    }
  }
}

function mayChangeImages(event: StoreEvent): boolean {
  if (event.type === "service") return event.before?.revision !== event.after?.revision;
  const kind = recordChange(event)?.kind;
  return kind === "volume" || kind === "volume-operation";
}
