/**
 * The events of the host's engine, as the engine wrote them: their times have more digits than a
 * JavaScript number.
 */
import { pause } from "../../../shared/async/signals.js";
import { type EngineClient, EngineResponseError } from "../../../shared/engine/engine-client.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import { formatUnixTime } from "../../../shared/model/timestamp.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { textLines } from "../../../shared/text-lines.js";

export interface EngineEvent {
  /** Ns since 1970. */
  readonly atNs: bigint;
  readonly text: string;
}

export interface EngineEventsOptions {
  readonly engine: EngineClient;
  /** The API version of the client: newer versions omit fields that it may need. */
  readonly apiVersion: string | undefined;
  /** The filters as JSON. */
  readonly filters: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Requests without a version get this one. Later ones lack `status`, `id` and `from`, which scripts read. */
const UNVERSIONED = "1.50";
/** Short, because the events of the cluster wait for the past ones of the engine. */
const TIMEOUT_MS = 5_000;
/** Pause before a stream that broke is opened again. */
const RETRY_MS = 1_000;

/** This matches only the event's own field, because the quotes would be escaped inside a JSON string. */
const TIME = /"timeNano":(?<ns>\d+)/;

export class EngineEvents {
  readonly #options: EngineEventsOptions;
  /** An unavailable engine is logged once, and not at every attempt. */
  #isUnavailable = false;

  constructor(options: EngineEventsOptions) {
    this.#options = options;
  }

  /** Oldest first; empty if the engine does not respond. Both times are inclusive. */
  async past(sinceNs: bigint, untilNs: bigint, signal: AbortSignal): Promise<EngineEvent[]> {
    const events: EngineEvent[] = [];
    try {
      const until = formatUnixTime(untilNs);
      for await (const event of await this.#open({ since: formatUnixTime(sinceNs), until }, signal))
        events.push(event);
    } catch (error) {
      if (!signal.aborted) this.#logFailure(error);
    }
    return events;
  }

  /**
   * Calls `onEvent` for every event from `sinceNs` on, also after a restart of the engine. Resolves
   * when the signal is aborted or if the engine refuses the request.
   */
  async follow(
    sinceNs: bigint,
    signal: AbortSignal,
    onEvent: (text: string) => void,
  ): Promise<void> {
    let since = sinceNs;
    for (;;) {
      try {
        for await (const { atNs, text } of await this.#open(
          { since: formatUnixTime(since) },
          signal,
        )) {
          since = atNs + 1n;
          onEvent(text);
        }
      } catch (error) {
        if (signal.aborted) return;
        this.#logFailure(error);
        if (error instanceof EngineResponseError) return;
      }
      await pause(this.#options.clock, RETRY_MS, signal);
    }
  }

  async #open(
    range: { readonly since: string; readonly until?: string },
    signal: AbortSignal,
  ): Promise<AsyncIterable<EngineEvent>> {
    const { engine, apiVersion = UNVERSIONED, filters } = this.#options;
    const request = {
      method: "GET",
      path: `/v${await engine.nearestVersion(apiVersion, TIMEOUT_MS)}/events`,
      query: { ...range, filters },
      limitMs: TIMEOUT_MS,
    };
    const body = await engine.bytes(request, signal);
    this.#isUnavailable = false;
    return eventsIn(body);
  }

  /** @throws errors that are not operating errors */
  #logFailure(error: unknown): void {
    if (!(error instanceof UnavailableError || error instanceof EngineResponseError)) throw error;
    if (!this.#isUnavailable)
      this.#options.logger.info({ error }, "the events of the engine are missing");
    this.#isUnavailable = true;
  }
}

async function* eventsIn(body: AsyncIterable<Buffer>): AsyncIterable<EngineEvent> {
  for await (const text of textLines(body))
    yield { atNs: BigInt(TIME.exec(text)?.groups?.["ns"] ?? 0), text };
}
