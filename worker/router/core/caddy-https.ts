/** The routes of Caddy that lead to HTTPS: the challenge of ACME, and the redirect from plain HTTP. */
import type { RouteTable, ServedRoute } from "../../../shared/model/route-table.js";
import { CHALLENGE_PATH } from "../../../shared/model/router.js";
import { SKIP_LOG } from "./caddy-logging.js";
import { type Json, redirect } from "./caddy-responses.js";

export function challenge({ challengeSuffix }: RouteTable): Json {
  const pattern = `^${CHALLENGE_PATH.replaceAll(".", "\\.")}([\\w-]+)$`;
  const body = `{http.regexp.token.1}.${challengeSuffix}`;
  return {
    match: [{ path_regexp: { name: "token", pattern } }],
    handle: [SKIP_LOG, { handler: "static_response", body }],
  };
}

export function redirectToHttps(routes: readonly ServedRoute[]): Json[] {
  const host = [...new Set(routes.map((route) => route.host))];
  const handle = [redirect("https://{http.request.host}")];
  return host.length === 0 ? [] : [{ match: [{ host }], handle }];
}
