/** Serves requests whose bodies or answers are streams, which must not pass through fastify. */
import type { IncomingMessage, ServerResponse } from "node:http";

import type { VersionedPath } from "../../shared/docker-api/core/versioned-path.js";

export interface RequestHandler {
  accepts(method: string | undefined, path: string): boolean;
  /** The front end has checked the role of the client before. */
  handle(request: IncomingMessage, response: ServerResponse, target: VersionedPath): void;
}
