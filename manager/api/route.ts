/**
 * The declaration of a route: who may call it, what it reads, and its handler. The route's entry in
 * `ApiRoutes`, which clients use too, says what the handler gets and must return.
 */
import type { ServerResponse } from "node:http";
import type { Readable } from "node:stream";

import type { TSchema } from "@sinclair/typebox";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import type { ApiRoute, ApiRoutes, PathParameters } from "../../shared/api-routes.js";
import { splitRoute } from "../../shared/route-request.js";
import type { ApiContext } from "./api-context.js";
import type { RouteRule } from "./core/route-rules.js";

/** What every route declares. */
interface RouteFacts extends RouteRule {
  /** The line in the reference, in Markdown. Only the routes of Docker's API may lack it. */
  readonly summary?: string;
  /** The reference lists the route as a step of Skep's own clients, and not for scripts. */
  readonly isInternal?: true;
  /**
   * `skep` sends this write again after the loss of a manager. So the handler must recognize the
   * request's id (`idempotent`), or a repetition must change nothing. Reads and plans need no mark.
   */
  readonly isRepeatable?: true;
}

export interface Route extends RouteFacts {
  readonly name: ApiRoute;
  /** The schema of a JSON body. */
  readonly body?: TSchema;
  /**
   * The media type of a body that the handler gets as a stream. Its parser is registered for the
   * whole server, so every route gets a body of this type as a stream.
   */
  readonly upload?: string;
  /** A route that `api-frontend.ts` passes on has no handler. */
  readonly handle?: Handler<FastifyRequest, unknown>;
}

type Handler<Request, Result> = (
  request: Request,
  context: ApiContext,
  reply: RouteReply,
) => Result;

type Declaration<R extends ApiRoute> = RouteFacts &
  (ApiRoutes[R] extends { body: infer Body } ? { readonly body: SchemaOf<Body> } : unknown) &
  (ApiRoutes[R] extends { upload: true } ? { readonly upload: string } : unknown) & {
    readonly handle: Handler<RouteRequest<R>, Returned<Answer<R>>>;
  };

/**
 * Declares a route that Skep answers itself. A `GET` route also answers `HEAD`. The body is checked
 * only when the handler calls `readJson`, so that the handler decides which error comes first.
 */
export function route<R extends ApiRoute>(name: R, declaration: Declaration<NoInfer<R>>): Route {
  const { handle } = declaration;
  return {
    ...declaration,
    name,
    handle: (request, context, reply) => handle(request as RouteRequest<R>, context, reply),
  };
}

/** Declares a route that `api-frontend.ts` passes on: to the monitoring, an engine, another node or the registry. */
export function proxiedRoute(name: ApiRoute, facts: RouteFacts): Route {
  return { ...facts, name };
}

declare const CONTENT: unique symbol;

/** `properties` makes the compiler tell two bodies apart although all their fields are optional. */
type SchemaOf<Body> = TSchema & {
  readonly static: Body;
  readonly properties?: Record<keyof Body, unknown>;
};

export type RequestWithBody<Body> = FastifyRequest & { readonly bodySchema: SchemaOf<Body> };

export type RequestWithId = FastifyRequest & { readonly params: { readonly id: string } };

type RouteRequest<R extends ApiRoute> = {
  readonly params: PathParameters<R>;
} & (ApiRoutes[R] extends { body: infer Body } ? RequestWithBody<Body> : FastifyRequest);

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

type Answer<R extends ApiRoute> =
  | RawResponse
  | (ApiRoutes[R] extends { response: infer T }
      ? T | SerializedJson<T>
      : Buffer | Readable | undefined);

/** The compiler gives a function without `return` the type `void`. */
type Returned<T> = T | Promise<T> | (undefined extends T ? Promise<void> : never);

/** Registers the routes that have a handler. */
export function serveRoutes(
  app: FastifyInstance,
  routes: readonly Route[],
  context: ApiContext,
): void {
  for (const { body: bodySchema, handle, name, upload } of routes) {
    if (handle === undefined) continue;
    if (upload !== undefined && !app.hasContentTypeParser(upload))
      app.addContentTypeParser(upload, (_request, payload, done) => done(null, payload));
    const { method, path } = splitRoute(name);
    app.route({
      method,
      url: path,
      handler: async (request, reply) => {
        const answer = await handle(Object.assign(request, { bodySchema }), context, reply);
        return reply.sent ? undefined : await send(reply, answer);
      },
    });
  }
}

function send(reply: FastifyReply, answer: unknown): FastifyReply {
  if (answer instanceof RawResponse) return answer.sendTo(reply);
  if (answer instanceof SerializedJson) return reply.type("application/json").send(answer.text);
  // Fastify would send a string as plain text.
  if (typeof answer === "string") return send(reply, new SerializedJson(JSON.stringify(answer)));
  return reply.send(answer);
}
