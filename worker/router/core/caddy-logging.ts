/** The logs in Caddy's configuration: its errors, and the requests that are counted for canaries. */
import type { RouteTable } from "../../../shared/model/route-table.js";
import { ROUTER_FOLDER } from "../../../shared/model/router.js";

/** A file in the router's folder. */
export const REQUEST_LOG = "requests.log";

const TRAFFIC_LOGGER = "http.log.access.traffic";

/** A proxy with a logger encodes every request for it. Its failures are logged as `http.log.error` too. */
const UNLOGGED = ["admin.api", "http.handlers.reverse_proxy", "http.log.access"];

const ERROR_LOGGER = "http.log.error";

const DELETE = { filter: "delete" };

/** Requests are logged only while canaries need them counted, and without anything about clients. */
export function logging({ routes }: RouteTable): object {
  const omitted = ["request", "resp_headers", "user_id", "bytes_read", "size"];
  const traffic = {
    include: [TRAFFIC_LOGGER],
    // A file never blocks Caddy, as a socket would while `skepd` does not read.
    writer: {
      output: "file",
      filename: `${ROUTER_FOLDER}/${REQUEST_LOG}`,
      roll_size_mb: 8,
      roll_keep: 1,
      roll_gzip: false,
    },
    encoder: filtered(Object.fromEntries(omitted.map((name) => [name, DELETE]))),
  };
  // Viewers can read the log, and headers and queries may have tokens.
  const errorFields = {
    "request>headers": DELETE,
    "request>uri": { filter: "regexp", regexp: "\\?.*", value: "" },
  };
  const isCounting = routes.some(({ canary }) => canary !== undefined);
  return {
    logs: {
      default: { exclude: [...UNLOGGED, ERROR_LOGGER], encoder: filtered(errorFields) },
      // Caddy lowers an error to the level of debugging once it has answered with a page.
      failures: {
        include: [ERROR_LOGGER],
        level: "debug",
        encoder: { ...filtered(errorFields), wrap: { format: "json", level_key: "" } },
      },
      ...(isCounting && { traffic }),
    },
  };
}

function filtered(fields: object): object {
  return { format: "filter", wrap: { format: "json" }, fields };
}
