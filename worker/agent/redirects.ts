/** Interprets the redirect with which a task has answered a request for one of its routes. */
import type { RouteRequest } from "./core/route-requests.js";

/** The limit ends a loop of redirects. A page that needs more of them is not checked. */
export const REDIRECTS_MAX = 4;

export interface RouteScope {
  readonly host: string | undefined;
  readonly routePath: string;
  /** The prefix that the receiver of the request does not get. */
  readonly strippedPrefix: string;
}

export function isSamePage(url: string, location: string): boolean {
  return URL.canParse(location, url) && new URL(location, url).href === new URL(url).href;
}

/** Returns the request that the router would send to the task for this location, or undefined if the location is outside the route. */
export function redirectedRequest(
  request: RouteRequest,
  location: string,
): RouteRequest | undefined {
  const { probe, routePath, url } = request;
  const scope = {
    host: probe.hostHeader,
    routePath,
    strippedPrefix: probe.forwarding?.prefix ?? "",
  };
  const page = redirectedPage(scope, url, location);
  return page && { ...request, url: page.url, probe: { ...probe, path: page.path } };
}

/**
 * The scheme does not count, because many web servers ignore `X-Forwarded-Proto` in their redirects.
 * @returns undefined if the location is outside the route
 */
export function redirectedPage(
  scope: RouteScope,
  url: string,
  location: string,
): { readonly url: string; readonly path: string } | undefined {
  if (!URL.canParse(location, url)) return undefined;
  const { host, href, pathname, search } = new URL(location, url);
  if (host !== scope.host || !`${pathname}/`.startsWith(`${scope.routePath}/`)) return undefined;
  const path = pathname.slice(scope.strippedPrefix.length) || "/";
  return { url: href, path: path + search };
}
