/** The ports of routes, as a revision stores them. */

/** The port of each route to the tasks, by `routeAddress`. */
export type RoutePorts = Readonly<Record<string, number>>;

export function distinctPorts(routePorts: RoutePorts = {}): number[] {
  return [...new Set(Object.values(routePorts))].sort((a, b) => a - b);
}
