/**
 * During an update, a page of one version names fingerprinted assets that the other version lacks. So a
 * 404 for an asset is repeated at a task of another version. DNS knows whether there is one, so an update
 * needs no reload.
 */
import { otherVersionName } from "../../network/dns/core/router-names.js";
import { ASSET_DESTINATIONS } from "./caddy-affinity.js";
import { LOG_ERROR_RESPONSE } from "./caddy-logging.js";
import {
  REPEATABLE,
  reverseProxy,
  sharedName,
  sharedUpstreams,
  type Upstreams,
  upstreamVariables,
} from "./caddy-proxy.js";
import type { Json } from "./caddy-responses.js";

/**
 * Assets are also recognised by their path, because browsers send `Sec-Fetch-Dest` only over HTTPS,
 * and a CDN may not pass it on.
 */
export const ASSET_PATH = "(?i)\\.(m?js|css|map|wasm|woff2?|[ot]tf|svg|png|jpe?g|gif|webp|avif)$";
/** The first page of a new version must not meet a cached answer that there is no other version. */
const REFRESH_MS = 1;
/** Some tasks of the former version may have just stopped. */
const RETRIES = 8;
/** A task that is not ready may not answer, and the asset may be missing there too. */
const WAIT_MS = 2_000;

const KEEP_RESPONSE: Json = { handle: [{ handler: "copy_response" }] };

/** Builds the settings with which a proxy passes a response with the status 404 to `routes`. */
export function onNotFound(routes: readonly Json[]): Json {
  return { handle_response: [{ match: { status_code: [404] }, routes }, LOG_ERROR_RESPONSE] };
}

/** The routes for a response with the status 404. They call the route of `otherVersionRoute`. */
export function tryOtherVersion(upstreams: Upstreams): Json[] {
  const name = otherVersionName("{http.reverse_proxy.upstream.host}");
  const handle = [
    { handler: "vars", ...upstreamVariables({ ...upstreams, name }) },
    { handler: "invoke", name: routeName(upstreams) },
  ];
  return [{ handle }];
}

/**
 * Builds the named route that asks another version for an asset. If that fails too, the visitor
 * gets the first response. Routes with similar upstreams share it.
 */
export function otherVersionRoute(like: Upstreams): [name: string, route: Json] {
  const upstreams = { ...sharedUpstreams(like), timeoutMs: WAIT_MS };
  const attempt = {
    ...reverseProxy(upstreams, { refreshMs: REFRESH_MS }),
    load_balancing: {
      retries: RETRIES,
      try_duration: `${WAIT_MS}ms`,
      try_interval: "1ms",
      selection_policy: { policy: "round_robin" },
      // A request that was sent is not repeated.
      retry_match: [{ not: [{}] }],
    },
    handle_response: [
      { match: { status_code: [4, 5] }, routes: [{ handle: [{ handler: "error" }] }] },
    ],
  };
  const isAsset = [
    { ...REPEATABLE, header: { ...REPEATABLE.header, "Sec-Fetch-Dest": ASSET_DESTINATIONS } },
    { ...REPEATABLE, path_regexp: { pattern: ASSET_PATH } },
  ];
  const tried = {
    handler: "subroute",
    routes: [{ handle: [attempt] }],
    errors: { routes: [KEEP_RESPONSE] },
  };
  const routes = [{ match: isAsset, handle: [tried] }, KEEP_RESPONSE];
  return [routeName(like), { handle: [{ handler: "subroute", routes }] }];
}

function routeName(upstreams: Upstreams): string {
  return sharedName("other version", { ...upstreams, cookie: undefined, timeoutMs: undefined });
}
