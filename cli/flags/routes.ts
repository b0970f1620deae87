/** Routes as the values of flags, and the label that stores them. */
import {
  addressOf,
  InvalidRouteError,
  parseRoute,
  ROUTE_LABEL,
  routeTexts,
} from "../../shared/model/route.js";
import { BadValueError, UsageError } from "../errors.js";
import { type Flag, repeatable } from "./flag.js";

type Labels = Record<string, string>;

export function routeFlag(summary: string): Flag<string[]> {
  return repeatable("route", summary, (text) => {
    try {
      parseRoute(text);
      return text;
    } catch (cause) {
      if (!(cause instanceof InvalidRouteError)) throw cause;
      throw new BadValueError(cause.problem, { cause });
    }
  });
}

/**
 * An added route replaces the one with the same host and path.
 * @throws UsageError
 */
export function withRoutes(
  labels: Labels | undefined,
  added: readonly string[] = [],
  removed: readonly string[] = [],
): Labels | undefined {
  if (added.length + removed.length === 0) return labels;
  const routes = new Map(routeTexts(labels).map((text) => [addressOf(text), text]));
  const known = [...routes.keys()].join(", ") || "none";
  for (const address of new Set(removed.map(addressOf))) {
    if (!routes.delete(address))
      throw new UsageError(`the service has no route ${address} (it has ${known})`);
  }
  const twice = added.map(addressOf).find((address, at, all) => all.indexOf(address) !== at);
  if (twice !== undefined) throw new UsageError(`there are two routes for ${twice}`);
  for (const text of added) routes.set(addressOf(text), text);
  const { [ROUTE_LABEL]: _, ...others } = labels ?? {};
  return routes.size === 0 ? others : { ...others, [ROUTE_LABEL]: [...routes.values()].join(" ") };
}
