/**
 * One client's stream of events: first the past ones, if it asked for them, then those of the
 * cluster and of the host's engine as they occur.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import { msToNs } from "../../../shared/model/timestamp.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { ClusterEvent } from "../../monitoring/events/core/cluster-event.js";
import type { EventSource } from "../../monitoring/events/event-log.js";
import { UNREAD } from "../unread-responses.js";
import { selects } from "./core/event-filter.js";
import type { EventQuery } from "./core/event-query.js";
import { eventText, type StreamFormat } from "./core/stream-format.js";
import type { EngineEvent, EngineEvents } from "./engine-events.js";

export interface EventStreamOptions {
  readonly query: EventQuery;
  readonly format: StreamFormat;
  readonly cluster: EventSource;
  /** The engine's events. A host without an engine has none, and the filters may exclude them. */
  readonly engine: EngineEvents | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * What a client may leave unread, besides the past events: some 10,000 events. A client that reads
 * has a few at most.
 */
export const UNREAD_BYTES_MAX = 4 * 2 ** 20;

export class EventStream {
  readonly #options: EventStreamOptions;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #ended = new AbortController();
  readonly #destroy = (): void => void this.#response.destroy();
  #unreadMax = UNREAD_BYTES_MAX;

  constructor(request: IncomingMessage, response: ServerResponse, options: EventStreamOptions) {
    this.#request = request;
    this.#response = response;
    this.#options = options;
  }

  /** Resolves at the end of the stream. */
  async run(): Promise<void> {
    const { query, cluster, clock, engine } = this.#options;
    const { signal } = this.#ended;
    const response = this.#response;
    response.on("close", () => this.#ended.abort());
    for (const event of ["drain", "close"]) response.on(event, () => UNREAD.release(this.#destroy));
    response.writeHead(200, { "content-type": this.#options.format.contentType });
    // Clients wait for the headers, and the first event may take hours.
    response.flushHeaders();
    const nowNs = msToNs(clock.wallMs());
    const { since, until } = query;
    const isOver = until !== undefined && until <= nowNs;
    if (since !== undefined || until !== undefined) {
      const range = { since: since ?? 0n, until: isOver ? until : nowNs };
      const ofEngine = (await engine?.past(range.since, range.until, signal)) ?? [];
      // Read after waiting: no event of the cluster is lost between this list and `follow`.
      this.#write(inOrder([...this.#pastOfCluster(query), ...ofEngine]));
      this.#unreadMax += response.writableLength;
    }
    const { socket } = this.#request;
    if (isOver || signal.aborted || socket.readableEnded) {
      response.end();
      return;
    }
    const end = (): void => void response.end();
    // A client that has ended its side is gone, as for Docker.
    socket.once("end", end);
    const timer = until === undefined ? undefined : clock.after(msUntil(until, nowNs), end);
    const unfollow = cluster.follow({
      onEvents: (events) => this.#send(this.#selected(events)),
      onEnd: end,
    });
    response.on("close", () => {
      socket.off("end", end);
      timer?.cancel();
      unfollow();
    });
    await engine?.follow(nowNs + 1n, signal, (text) => this.#send([text]));
  }

  #pastOfCluster({ since = 0n, until }: EventQuery): EngineEvent[] {
    return this.#options.cluster
      .past()
      .filter((event) => selects(this.#options.query.filters, event))
      .map((event) => ({ atNs: msToNs(event.atMs), text: eventText(event) }))
      .filter(({ atNs }) => atNs >= since && (until === undefined || atNs <= until));
  }

  #selected(events: readonly ClusterEvent[]): readonly string[] {
    return events.filter((event) => selects(this.#options.query.filters, event)).map(eventText);
  }

  #send(texts: readonly string[]): void {
    this.#write(texts);
    const response = this.#response;
    const unreadBytes = response.writableLength;
    if (response.writableNeedDrain) UNREAD.occupy(this.#destroy, unreadBytes);
    if (unreadBytes <= this.#unreadMax || response.destroyed) return;
    this.#options.logger.warn({ unreadBytes }, "event stream closed: its client does not read");
    response.destroy();
  }

  #write(texts: readonly string[]): void {
    const response = this.#response;
    if (texts.length === 0 || response.writableEnded || response.destroyed) return;
    const { prefix } = this.#options.format;
    response.write(texts.map((text) => `${prefix}${text}\n`).join(""));
  }
}

/** Events at the same time keep their order. */
function inOrder(events: readonly EngineEvent[]): readonly string[] {
  return events.toSorted((a, b) => Number(a.atNs - b.atNs)).map(({ text }) => text);
}

function msUntil(untilNs: bigint, nowNs: bigint): number {
  return Number((untilNs - nowNs) / msToNs(1));
}
