/** Interprets the redirect with which a task has answered a request for one of its routes. */
import type { RouteRequest } from "./core/route-requests.js";

export function isSamePage(url: string, location: string): boolean {
  return URL.canParse(location, url) && new URL(location, url).href === new URL(url).href;
}

/**
 * Returns the request that the router would send to the task for this location, or undefined if the
 * location is outside the route. The scheme does not count, because many web servers ignore
 * `X-Forwarded-Proto` in their redirects.
 */
export function redirectedRequest(
  request: RouteRequest,
  location: string,
): RouteRequest | undefined {
  const { probe, routePath, url } = request;
  if (!URL.canParse(location, url)) return undefined;
  const { host, href, pathname, search } = new URL(location, url);
  if (host !== probe.hostHeader || !`${pathname}/`.startsWith(`${routePath}/`)) return undefined;
  const strippedPrefix = probe.forwarding?.prefix ?? "";
  const path = pathname.slice(strippedPrefix.length) || "/";
  return { ...request, url: href, probe: { ...probe, path: path + search } };
}
