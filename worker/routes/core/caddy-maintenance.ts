/** The page that a route shows instead of its application during maintenance. */
import type { Maintenance, RouteTable } from "../../../shared/model/route-table.js";
import { noticePage } from "./caddy-errors.js";
import type { Json } from "./caddy-responses.js";

const TITLE = "Down for maintenance";
const ADVICE = "This site will be back soon. Please try again later.";

/**
 * This handler must precede `logRoute`, so that the page counts neither as a request nor as an
 * error of the route.
 */
export function showMaintenance(id: string): Json {
  return { handler: "invoke", name: routeName(id) };
}

/** The routes that `showMaintenance` invokes. */
export function maintenanceRoutes({ maintenances = [] }: RouteTable): Json {
  return Object.fromEntries(
    maintenances.map((maintenance) => [routeName(maintenance.id), pageRoute(maintenance)]),
  );
}

function pageRoute({ allowed, page, retryAfterS }: Maintenance): Json {
  const respond = (type: string, body: string): Json[] => {
    const headers = {
      "Content-Type": [type],
      "Cache-Control": ["no-store"],
      "Retry-After": [String(retryAfterS)],
    };
    return [{ handler: "static_response", status_code: 503, headers, body }];
  };
  const routes = [
    // Clients of gRPC would read a body as a message.
    { match: [{ protocol: "grpc" }], handle: respond("application/grpc", "") },
    { handle: respond("text/html; charset=utf-8", asText(page ?? noticePage(TITLE, ADVICE))) },
  ];
  return {
    ...(allowed.length > 0 && { match: [{ not: [{ client_ip: { ranges: allowed } }] }] }),
    handle: [{ handler: "subroute", routes }],
  };
}

/**
 * Escapes braces: a page has them in its styles, and Caddy's placeholders can read the router's
 * files.
 */
function asText(page: string): string {
  return page.replaceAll(/[{}]/g, "\\$&");
}

function routeName(id: string): string {
  return `maintenance ${id}`;
}
