/** Converts the engine's event stream to hints which task to inspect. */
import { SECOND_MS } from "../../../shared/core/time.js";
import { dockerodeOf } from "../../../shared/engine/dockerode-modem.js";
import type { EngineClient } from "../../../shared/engine/engine-client.js";
import { jsonLines } from "../../../shared/engine/engine-messages.js";
import { EngineUnavailableError } from "../../../shared/errors/engine-errors.js";
import type { EngineEvent, EngineIdentity } from "../engine.js";
import { ownLabels, taskOf } from "./container-labels.js";

/**
 * The engine answers before its event subscription is active: events shortly before the request are
 * replayed. A duplicate event only costs one inspection.
 */
const REPLAY_MS = 2_000;

interface ContainerEvent {
  readonly Actor?: { readonly Attributes?: Readonly<Record<string, string>> };
}

/** @throws EngineUnavailableError when the stream ends: only an engine that stops ends it. */
export async function* containerEvents(
  client: EngineClient,
  options: { readonly identity: EngineIdentity; readonly sinceMs: number },
  signal: AbortSignal,
): AsyncIterable<EngineEvent> {
  const filters = {
    type: ["container"],
    event: ["die", "destroy", "health_status"],
    label: ownLabels(options.identity),
  };
  const since = Math.round(options.sinceMs - REPLAY_MS) / SECOND_MS;
  const events = jsonLines(
    await dockerodeOf(client, signal).getEvents({ filters: JSON.stringify(filters), since }),
  );
  yield { kind: "resync" };
  for await (const event of events) {
    const taskId = taskOf((event as ContainerEvent).Actor?.Attributes, options.identity);
    if (taskId !== undefined) yield { kind: "task", taskId };
  }
  throw new EngineUnavailableError("the Docker engine ended its event stream");
}

/**
 * Adds the events with which `others` resolves. Ends with `events`.
 * @param others called again whenever it has resolved
 */
export async function* withOtherEvents(
  events: AsyncIterable<EngineEvent>,
  others: (signal: AbortSignal) => Promise<readonly EngineEvent[]>,
  signal: AbortSignal,
): AsyncIterable<EngineEvent> {
  const ended = new AbortController();
  const until = AbortSignal.any([signal, ended.signal]);
  const source = events[Symbol.asyncIterator]();
  let next = source.next();
  let other: Promise<readonly EngineEvent[]> | undefined;
  try {
    for (;;) {
      other ??= others(until).catch((cause: unknown) => {
        if (!signal.aborted) throw cause;
        return [];
      });
      // The signal ends the source, which gives the reason.
      const event = await (signal.aborted ? next : Promise.race([other, next]));
      if ("length" in event) {
        other = undefined;
        if (!signal.aborted) yield* event;
        continue;
      }
      if (event.done === true) return;
      yield event.value;
      next = source.next();
    }
  } finally {
    ended.abort();
    // The pending event may never arrive; the caller's signal ends the source.
    next.catch(() => undefined);
    void source.return?.();
  }
}
