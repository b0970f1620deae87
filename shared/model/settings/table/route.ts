/** The routes of a service. */
import { group } from "../setting.js";
import type { Syntax } from "../syntax.js";

/**
 * The number of routes is limited, because Caddy compares a request with one route after the other.
 */
export const ROUTES_MAX = 5_000;

/** Each route is checked when it is added, against the others of the cluster. */
const ROUTES: Syntax<string[]> = {
  expected: "routes such as shop.example.com:3000, separated by spaces",
  parse: (text) => text.match(/\S+/g) ?? [],
  problem: (text) =>
    text.trim().split(/\s+/, ROUTES_MAX + 1).length > ROUTES_MAX
      ? `a cluster can have ${ROUTES_MAX} routes`
      : undefined,
};

export const ROUTE = group(
  {
    title: "Routes",
    page: "guides/https.md",
    place: "service",
    labelPrefix: "skep.route",
    flagPrefix: "route",
    compose: { section: "service", key: "x-route" },
    main: "routes",
    unknown: "ignored",
  },
  {
    routes: {
      summary: "Serve the service over HTTPS",
      syntax: ROUTES,
      role: "operator",
      hasOwnNotation: true,
    },
  },
);
