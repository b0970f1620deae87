/**
 * The router: the service that runs Caddy while routes exist. Its settings are labels of the cluster's
 * spec, which only administrators change and Docker's clients keep.
 */
import type { ServiceFrame } from "../docker-api/service-spec.js";

/** The leader creates, changes and removes this service; clients cannot. */
export const ROUTER_SERVICE = "skep-router";

/**
 * This label distinguishes the router from a service of the same name that an earlier release has
 * stored.
 */
export const ROUTER_MARK = "skep.router";

export function isRouter(frame: Pick<ServiceFrame, "Labels" | "Name"> | undefined): boolean {
  return frame?.Name === ROUTER_SERVICE && frame.Labels?.[ROUTER_MARK] !== undefined;
}

/** The releases that read this format of the state also know routes. */
export const ROUTES_FORMAT = 7;

/** The secrets that hold accounts and certificates begin with this reserved prefix. */
export const ROUTER_SECRET_PREFIX = "skep.router.";

/**
 * A folder in the router's container. It is in memory, and only the router and `skepd` can open it.
 */
export const ROUTER_FOLDER = "/run/skep";
export const ADMIN_SOCKET = "admin.sock";

export const HTTP_PORT = 80;
export const HTTPS_PORT = 443;

/** Every router answers `GET ${CHALLENGE_PATH}TOKEN` on both ports with `TOKEN.SUFFIX` (RFC 8555, 8.3). */
export const CHALLENGE_PATH = "/.well-known/acme-challenge/";

/** On port 80, this path answers 200 if the router should get visitors, and 503 otherwise. */
export const HEALTH_PATH = `${CHALLENGE_PATH}health`;

export const DEFAULT_ROUTER_IMAGE = "caddy:2.11.4-alpine";

/** The default of releases 0.3.0 and 0.4.0. Unlike the present one, it passes on headers with underscores. */
export const FORMER_ROUTER_IMAGE = "caddy:2.11.2-alpine";
