/**
 * The HTTP server behind the tunnels of the managers: the part of Docker's API that concerns one
 * container, for tasks of this node only, the requests about images, disks, drills, routes and load.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import { json } from "node:stream/consumers";

import { type NodeReport, USAGE_PATH } from "../../shared/docker-api/cluster-usage.js";
import { splitVersion, type VersionedPath } from "../../shared/docker-api/core/versioned-path.js";
import { NODE_ISOLATION_PATH } from "../../shared/docker-api/drill.js";
import { NODE_ROUTE_PROBE_PATH } from "../../shared/docker-api/routes.js";
import { NODE_IMAGES_PATH } from "../../shared/docker-api/stored-images.js";
import { type HijackedConnection, sendError, sendJson } from "../../shared/http-proxy.js";
import { ROOM_PATH } from "../../shared/model/disk-room.js";
import type { Isolator } from "../drill/isolator.js";
import type { ImageRequests } from "../images/image-requests.js";
import type { Router } from "../routes/router.js";
import type { RoomRequests } from "../volumes/disk-guard/room-requests.js";

/** Answers the requests about tasks of one kind of engine. */
export interface ContainerRequests {
  handle(request: IncomingMessage, response: ServerResponse, target: VersionedPath): void;
  upgrade(request: IncomingMessage, client: HijackedConnection, target: VersionedPath): void;
}

/** The handlers of requests whose bodies and responses are JSON, by their paths. */
export type JsonRoutes = ReadonlyMap<string, (body: unknown) => Promise<object>>;

interface OptionalParts {
  readonly images?: Pick<ImageRequests, "handle"> | undefined;
  readonly jsonRoutes?: JsonRoutes;
  readonly room?: Pick<RoomRequests, "answer"> | undefined;
  readonly router?: Pick<Router, "probe"> | undefined;
}

/** The managers' own API has the same limit: credentials for registries are long. */
const HEADER_LIMIT_BYTES = 256 * 1024;

export class ContainerApi {
  readonly #server: Server;

  /** @param reportUsage answers `GET /skep/v1/usage` */
  constructor(
    requests: ContainerRequests,
    reportUsage: () => Promise<NodeReport>,
    isolator: Pick<Isolator, "handle">,
    { images, jsonRoutes, room, router }: OptionalParts = {},
  ) {
    // Bodies may take hours. The manager has already received the headers completely.
    this.#server = createServer({ maxHeaderSize: HEADER_LIMIT_BYTES, requestTimeout: 0 });
    // A client that half-closes after its request still expects the response. (Node's types lack
    // this option.)
    Object.assign(this.#server, { httpAllowHalfOpen: true });
    this.#server.on("request", (request, response) => {
      const target = splitVersion(request.url ?? "/");
      const handleJson = jsonRoutes?.get(target.path);
      if (target.path === USAGE_PATH) answer(response, reportUsage());
      else if (handleJson !== undefined) answer(response, json(request).then(handleJson));
      else if (target.path.startsWith(NODE_ISOLATION_PATH)) isolator.handle(request, response);
      else if (images !== undefined && target.path.startsWith(NODE_IMAGES_PATH))
        images.handle(request, response, target.path);
      else if (room !== undefined && target.path.startsWith(ROOM_PATH))
        answer(response, room.answer(target.path, response));
      else if (router !== undefined && target.path.startsWith(NODE_ROUTE_PROBE_PATH))
        answer(
          response,
          router.probe(new URLSearchParams(target.path.split("?")[1]).get("url") ?? ""),
        );
      else requests.handle(request, response, target);
    });
    this.#server.on("upgrade", (request, socket, head) => {
      socket.on("error", () => socket.destroy());
      requests.upgrade(request, { socket, head }, splitVersion(request.url ?? "/"));
    });
  }

  /** Serves requests on this connection until it closes. */
  accept(socket: Duplex): void {
    this.#server.emit("connection", socket);
  }
}

function answer(response: ServerResponse, result: Promise<object>): void {
  result.then(
    (body) => sendJson(response, 200, body),
    (error: unknown) => sendError(response, { status: 503, message: (error as Error).message }),
  );
}
