/** What a revision stores of the routes: their ports, and how routers forward requests. */

/** The port of each route to the tasks, by `routeAddress`. */
export type RoutePorts = Readonly<Record<string, number>>;

/** The values of `X-Forwarded-Proto` and `X-Forwarded-Prefix`. */
export interface Forwarding {
  readonly scheme: "http" | "https";
  readonly prefix?: string;
}

export function distinctPorts(routePorts: RoutePorts = {}): number[] {
  return [...new Set(Object.values(routePorts))].sort((a, b) => a - b);
}
