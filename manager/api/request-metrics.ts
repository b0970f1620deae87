/** Records the requests to the API: by route, not by path, which would be a series for each object. */
import type { IncomingMessage, ServerResponse } from "node:http";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { SECOND_MS } from "../../shared/core/time.js";
import type { Measurements } from "../../shared/metrics/measurements.js";
import type { Clock } from "../../shared/ports/clock.js";

/** All paths that the API does not have. */
const NO_ROUTE = "none";

/** Records each response when it begins: a stream of logs may last for days. */
export function measureRoutes(
  app: FastifyInstance,
  { apiDurations, apiRequests }: Measurements,
  clock: Clock,
): void {
  const startedAtMs = new WeakMap<FastifyRequest, number>();
  app.addHook("onRequest", (request, _reply, done) => {
    startedAtMs.set(request, clock.nowMs());
    done();
  });
  app.addHook("onSend", (request, reply, payload, done) => {
    const { method, routeOptions } = request;
    const { url: route = NO_ROUTE } = routeOptions;
    const nowMs = clock.nowMs();
    apiRequests.inc({ method, route, code: reply.statusCode });
    apiDurations.observe(
      { method, route },
      (nowMs - (startedAtMs.get(request) ?? nowMs)) / SECOND_MS,
    );
    done(null, payload);
  });
}

export function countEngineRequest(
  { apiRequests }: Measurements,
  { method = "" }: IncomingMessage,
  response: ServerResponse,
): void {
  response.once("close", () =>
    apiRequests.inc({ method, route: "engine", code: response.statusCode }),
  );
}
