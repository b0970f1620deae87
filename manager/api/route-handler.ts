/** Registers a handler for a route of the table, which says what the handler may read and must return. */
import type { ServerResponse } from "node:http";
import type { Readable } from "node:stream";

import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import type { PathParameters, ServedRoutes } from "../../shared/docker-api/api-routes.js";
import { splitRoute } from "../../shared/docker-api/route-request.js";

type ServedRoute = keyof ServedRoutes;

declare const CONTENT: unique symbol;

/** `Required` makes the compiler tell two bodies apart although all their fields are optional. */
export type RequestWithBody<Body> = FastifyRequest & { readonly [CONTENT]: Required<Body> };

export type RequestWithId = FastifyRequest & { readonly params: { readonly id: string } };

type RouteRequest<R extends ServedRoute> = {
  readonly params: PathParameters<R>;
} & (ServedRoutes[R] extends { body: infer Body } ? RequestWithBody<Body> : FastifyRequest);

/** Fastify's reply without `send`, whose argument the compiler would not check. */
export interface RouteReply {
  readonly raw: ServerResponse;
  code(status: number): void;
  headers(values: Readonly<Record<string, string>>): void;
  /** The handler writes the response to `raw`, and returns nothing. */
  hijack(): void;
}

/** A response of the type `T` that is already JSON. */
export class SerializedJson<T> {
  declare readonly [CONTENT]: T;
  readonly text: string | Buffer;

  constructor(text: string | Buffer) {
    this.text = text;
  }
}

/** A response that is sent unchecked: that of the leader or of the engine, or an error. */
export class RawResponse {
  readonly #parts: ResponseParts;

  constructor(parts: ResponseParts) {
    this.#parts = parts;
  }

  sendTo(reply: FastifyReply): FastifyReply {
    const { body, contentType, status } = this.#parts;
    if (contentType !== undefined) reply.type(contentType);
    return reply.code(status).send(body);
  }
}

interface ResponseParts {
  readonly status: number;
  readonly contentType?: string;
  readonly body?: unknown;
}

type Answer<R extends ServedRoute> =
  | RawResponse
  | (ServedRoutes[R] extends { response: infer T }
      ? T | SerializedJson<T>
      : Buffer | Readable | undefined);

/** The compiler gives a function without `return` the type `void`. */
type Returned<T> = T | Promise<T> | (undefined extends T ? Promise<void> : never);

/** A `GET` route also answers `HEAD`. */
export function serve<R extends ServedRoute>(
  app: FastifyInstance,
  route: R,
  handle: (request: RouteRequest<NoInfer<R>>, reply: RouteReply) => Returned<Answer<NoInfer<R>>>,
): void {
  const { method, path } = splitRoute(route);
  app.route({
    method,
    url: path,
    handler: async (request, reply) => {
      const answer = await handle(request as RouteRequest<R>, reply);
      return reply.sent ? undefined : await send(reply, answer);
    },
  });
}

function send(reply: FastifyReply, answer: unknown): FastifyReply {
  if (answer instanceof RawResponse) return answer.sendTo(reply);
  if (answer instanceof SerializedJson) return reply.type("application/json").send(answer.text);
  // Fastify would send a string as plain text.
  if (typeof answer === "string") return send(reply, new SerializedJson(JSON.stringify(answer)));
  return reply.send(answer);
}
