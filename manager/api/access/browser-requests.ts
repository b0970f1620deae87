/** A browser presents its client certificate whichever page makes the request. */
import type { IncomingMessage, ServerResponse } from "node:http";

import { PermissionDeniedError } from "../../../shared/errors/cluster-error.js";

/** @throws PermissionDeniedError a page of another site has sent it */
export function requireSameOrigin({ headers: { host = "", origin } }: IncomingMessage): void {
  if (origin === undefined || origin === `https://${host}`) return;
  throw new PermissionDeniedError(`requests from pages of ${origin} are refused`);
}

/** Output of a container, opened as a page, must not run with the rights of the dashboard. */
export function forbidScripts({ headers }: IncomingMessage, response: ServerResponse): void {
  if (headers.accept?.includes("text/html") === true)
    response.setHeader("content-security-policy", "sandbox");
}
