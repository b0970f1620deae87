/**
 * `GET /events` on a manager: the events of the cluster together with those of the host's engine.
 * Other hosts only have the latter, and pass the request through.
 */
import type { IncomingMessage, ServerResponse } from "node:http";

import type { VersionedPath } from "../../../shared/docker-api/core/versioned-path.js";
import { NotAManagerError } from "../../../shared/errors/cluster-error.js";
import type { ApiContext } from "../api-context.js";
import type { ApiManager } from "../api-host.js";
import { engineFilters } from "./core/event-filter.js";
import { parseEventQuery } from "./core/event-query.js";
import { chooseFormat } from "./core/stream-format.js";
import { EngineEvents } from "./engine-events.js";
import { EventStream } from "./event-stream.js";

const PATH = /^\/events(?=\?|$)/;

export class EventsHandler {
  readonly #context: ApiContext;

  constructor(context: ApiContext) {
    this.#context = context;
  }

  accepts(method: string | undefined, path: string): boolean {
    return method === "GET" && PATH.test(path) && this.#manager !== undefined;
  }

  /** @throws MalformedRequestError */
  handle(request: IncomingMessage, response: ServerResponse, target: VersionedPath): void {
    const { engine, clock, logger, host } = this.#context;
    const parameters = new URLSearchParams(target.path.replace(PATH, ""));
    const query = parseEventQuery((name) => parameters.get(name) ?? undefined, clock.wallMs());
    const filters = engineFilters(query.filters);
    const stream = new EventStream(request, response, {
      query,
      format: chooseFormat(request.headers.accept),
      cluster: host.manager().events,
      engine:
        engine.socketPath === undefined || filters === undefined
          ? undefined
          : new EngineEvents({ engine, apiVersion: target.version, filters, clock, logger }),
      clock,
      logger,
    });
    stream.run().catch((error: unknown) => {
      logger.error({ error }, "event stream failed");
      response.destroy();
    });
  }

  get #manager(): ApiManager | undefined {
    try {
      return this.#context.host.manager();
    } catch (error) {
      if (error instanceof NotAManagerError) return undefined;
      throw error;
    }
  }
}
