/**
 * The public API of a host: Docker's Swarm API on a unix socket; every other request is passed
 * through to the host's container engine. `skepd` starts it on every host, manager or not.
 *
 * The HTTP server checks the API version and routes each request by its path: to the engine, or to
 * a fastify route, which validates it, reads or updates the store, and converts the result to
 * Docker's format.
 */
import type { IncomingMessage, OutgoingHttpHeaders } from "node:http";
import type { Socket } from "node:net";

import {
  fastify,
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
  type RouteOptions,
} from "fastify";

import { EngineClient } from "../../shared/engine/engine-client.js";
import { AssertionError } from "../../shared/errors/assert.js";
import { UnknownRouteError } from "../../shared/errors/cluster-error.js";
import type { ErrorReply } from "../../shared/http-proxy.js";
import { Measurements } from "../../shared/metrics/measurements.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import type { HttpAnswer, HttpRequest } from "../leader/forward/forward-rpc.js";
import { localClient } from "./access/api-client.js";
import type { ApiClient } from "./access/core/api-client.js";
import type { ApiContext } from "./api-context.js";
import type { ApiFeature } from "./api-feature.js";
import { ApiFrontend } from "./api-frontend.js";
import type { ApiHost } from "./api-host.js";
import { apiRoutes } from "./api-routes.js";
import { AuditRecorder } from "./audit/audit-recorder.js";
import { RequestAudit } from "./audit/request-audit.js";
import { AttachmentHandler } from "./containers/attachment-handler.js";
import { RouteRules } from "./core/route-rules.js";
import { DiskUsageHandler } from "./engine/disk-usage-handler.js";
import { PassThrough } from "./engine/pass-through.js";
import { sendError, toErrorReply } from "./error-reply.js";
import { EventsHandler } from "./events/events-handler.js";
import { assignRequestId, forward, handleForwarded, mustForward } from "./forwarding.js";
import type { ListenAddress } from "./listen.js";
import { readRawBody } from "./raw-body.js";
import { distributionHeaders } from "./registries/distribution-auth.js";
import { countEngineRequest, measureRoutes } from "./request-metrics.js";
import { serveRoutes } from "./route.js";
import { TaskContainerHandler } from "./task-containers/task-container-handler.js";
import { asBytes, limitUnread } from "./unread-responses.js";

export interface ApiServerOptions {
  readonly features: readonly ApiFeature[];
  readonly host: ApiHost;
  readonly clock: Clock;
  /** Source of ids, names and join tokens; must be cryptographically secure. */
  readonly random: Random;
  readonly logger: Logger;
  /** Absent where nothing is recorded. */
  readonly measurements?: Measurements;
}

export interface ApiServer {
  /** The API's own routes: `GET /services/:id`. */
  readonly routeNames: readonly string[];
  /**
   * Can be called for several addresses.
   * @throws UnavailableError another process listens on this address.
   */
  listen(address: ListenAddress): Promise<void>;
  /** Serves a connection over TCP; see `ApiFrontend`. */
  accept(socket: Socket, client: () => ApiClient): void;
  /**
   * Executes a request that another manager forwarded.
   * @throws NoLeaderError this manager does not lead; the request must go to another one.
   */
  handleForwarded(request: HttpRequest): Promise<HttpAnswer>;
  /** This also closes attached streams. */
  close(): Promise<void>;
}

const JSON_TYPE = "application/json";

/** Longest path parameter. Network names and image references are path parameters, too. */
const PARAMETER_LENGTH_MAX = 512;

export function createApiServer(options: ApiServerOptions): ApiServer {
  const { host, clock, logger, measurements = new Measurements() } = options;
  const engine = new EngineClient(() => host.engineSocket, clock, measurements);
  const closing = new AbortController();
  const context: ApiContext = { ...options, engine, closed: closing.signal };
  const routes = apiRoutes(options.features);
  const rules = new RouteRules(routes);
  const passThrough = new PassThrough(engine, logger);
  const attachments = new AttachmentHandler(context, passThrough);
  const diskUsage = new DiskUsageHandler(context, passThrough);
  const events = new EventsHandler(context);
  const recorder = new AuditRecorder(context);
  const taskContainers = new TaskContainerHandler(context);
  const routeNames: string[] = [];
  const app = createApp(context, ({ method, url }) => {
    routeNames.push(...[method].flat().map((name) => `${name} ${url}`));
  });
  serveRoutes(app, routes, context);
  measureRoutes(app, measurements, clock);
  const ready = app.ready();
  const own = app.routing.bind(app);
  const servers: ApiFrontend[] = [];

  return {
    routeNames,
    listen: async (address) => {
      await ready;
      const engineHeaders = (request: IncomingMessage, path: string): OutgoingHttpHeaders =>
        distributionHeaders(request, path, host);
      const server = new ApiFrontend({
        diskUsage,
        ofFeatures: options.features.flatMap(({ handler }) => handler?.(context) ?? []),
        own,
        rules,
        passThrough,
        attachments,
        taskContainers,
        events,
        engineHeaders,
        clock,
        logger,
        ...(host.monitoring && { monitoring: host.monitoring }),
        localClient: localClient(host.hostname),
        audit: new RequestAudit(recorder, rules),
        onEngineRequest: (request, response) => countEngineRequest(measurements, request, response),
      });
      await server.listen(address);
      servers.push(server);
    },
    accept: (socket, client) => {
      // Only a server that listens checks the time limits of its connections.
      const [server] = servers;
      if (server === undefined) socket.destroy();
      else server.accept(socket, client);
    },
    handleForwarded: async (request) => {
      await ready;
      return await handleForwarded(app, request);
    },
    close: async () => {
      recorder.close();
      await Promise.all(servers.map((server) => server.close()));
      await app.close();
      closing.abort();
    },
  };
}

/** Wraps the error of reading a body. */
class BodyReadError {
  readonly cause: unknown;

  constructor(cause: unknown) {
    this.cause = cause;
  }
}

/** The leader's response if the request must be forwarded, otherwise the response for `error`. */
async function forwardedAnswer(
  error: unknown,
  request: FastifyRequest,
  context: ApiContext,
): Promise<HttpAnswer | ErrorReply> {
  if (!mustForward(request, error)) return toErrorReply(error, context.logger);
  try {
    return await forward(request, context, { failure: error });
  } catch (failure) {
    return toErrorReply(failure, context.logger);
  }
}

function noSchemas(): never {
  throw new AssertionError("routes have no schemas");
}

function createApp(context: ApiContext, onRoute: (route: RouteOptions) => void): FastifyInstance {
  const app = fastify({
    // No route has a schema: with these, fastify does not load its compilers.
    schemaController: {
      compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas },
    },
    routerOptions: { maxParamLength: PARAMETER_LENGTH_MAX },
    frameworkErrors: (error, _request, reply) => {
      // The type of `reply` assumes routes with schemas; there are none.
      void (reply as FastifyReply).code(400).send({ message: error.message });
    },
  });
  app.addHook("onRoute", onRoute);
  app.removeAllContentTypeParsers();
  // When a content type parser fails, fastify closes the connection while the client may still be
  // sending, and the client never reads the response. So the parser returns the error as the body,
  // and the hook throws it.
  app.addContentTypeParser(
    "*",
    async (_request: unknown, payload: Parameters<typeof readRawBody>[0]) =>
      await readRawBody(payload, context.clock).catch((error: unknown) => new BodyReadError(error)),
  );
  app.addHook("preHandler", (request, _reply, done) => {
    if (request.body instanceof BodyReadError) throw request.body.cause;
    assignRequestId(request, context);
    done();
  });
  // Docker's client parses error JSON only with exactly this content type, without a charset.
  app.addHook("onSend", (_request, reply, payload, done) => {
    const type = reply.getHeader("content-type");
    if (typeof type === "string" && type.startsWith(JSON_TYPE)) {
      reply.header("content-type", JSON_TYPE);
    }
    const sent = asBytes(payload);
    if (Buffer.isBuffer(sent)) limitUnread(reply.raw, sent.length, context);
    done(null, sent);
  });
  app.setErrorHandler(async (error, request, reply) => {
    const answer = await forwardedAnswer(error, request, context);
    if ("contentType" in answer) {
      await reply.code(answer.status).type(answer.contentType).send(answer.body);
      return;
    }
    await sendError(reply, answer);
  });
  app.setNotFoundHandler(async (_request, reply) => {
    await sendError(reply, toErrorReply(new UnknownRouteError(), context.logger));
  });
  return app;
}
