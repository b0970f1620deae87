/**
 * Keeps a visitor with one version while canaries have a share, and with one task on a sticky route.
 * The cookies hold all the state, so every router decides alike.
 */
import type { ServiceId } from "../../../shared/model/ids.js";
import { longestPathFirst } from "../../../shared/model/route.js";
import type { ServedRoute } from "../../../shared/model/route-table.js";
import type { Json } from "./caddy-responses.js";

const REPLICA_COOKIE = "skep-replica";
/** Each visitor is in a random bucket, and the canaries have the lowest ones. */
const BUCKETS = 0x10000;
/** The part of a regular expression that captures a bucket: four hexadecimal digits. */
export const BUCKET = "(?P<bucket>[0-9a-f]{4})";

/**
 * These changes mark a response as private. Otherwise a shared cache would give one visitor's
 * cookie, or a canary's page, to all.
 */
const PRIVATE = {
  add: { "Cache-Control": ["private"] },
  replace: {
    "Cache-Control": [{ search_regexp: "(?i)\\b(public|s-maxage=\\d+)", replace: "private" }],
  },
};

export interface RouteWithCookie extends ServedRoute {
  readonly replicaCookie?: string;
}

/**
 * Caddy's cookie stands for an address with its port, and is valid for a whole host name. So the routes of
 * a name share one if they lead to the same port of a service. It is named after their shortest path,
 * which stays when that port changes.
 */
export function withReplicaCookies(routes: readonly ServedRoute[]): RouteWithCookie[] {
  const groupOf = ({ host, serviceId, target }: ServedRoute): string | undefined =>
    target.kind === "tasks" && target.sticky ? `${host} ${serviceId} ${target.port}` : undefined;
  const paths = new Map(
    routes.toSorted(longestPathFirst).map((route) => [groupOf(route), route.path]),
  );
  paths.delete(undefined);
  return routes.map((route) => {
    const path = paths.get(groupOf(route));
    if (path === undefined) return route;
    return { ...route, replicaCookie: `${REPLICA_COOKIE}${encodeURIComponent(path)}` };
  });
}

export const PROTECT_REPLICA_COOKIE: Json = {
  handler: "headers",
  response: {
    require: { headers: { "Set-Cookie": [`${REPLICA_COOKIE}*`] } },
    add: PRIVATE.add,
    replace: {
      ...PRIVATE.replace,
      "Set-Cookie": [
        { search_regexp: `^(${REPLICA_COOKIE}.*Path=/)(; HttpOnly)?`, replace: "$1; HttpOnly" },
      ],
    },
  },
};

/** The placeholder for the pool that `choosePool` has chosen: `main` or `canary`. */
export const CHOSEN_POOL = "{http.vars.pool}";

type Canary = NonNullable<ServedRoute["canary"]>;

/** Browsers name the purpose of a request in `Sec-Fetch-Dest`. */
export const ASSET_DESTINATIONS = ["script", "style", "image", "font", "worker", "manifest"];

/** Matches a request for an asset that has no cookie, so the version of its page is unknown. */
export const ASSET_WITHOUT_COOKIE: Json = {
  header: { "Sec-Fetch-Dest": ASSET_DESTINATIONS },
  vars: { "{http.regexp.visitor.pool}": [""] },
};

export function splitsVisitors({ share = 0 }: Canary): boolean {
  return share > 0 && share < 100;
}

export function choosePool(route: ServedRoute, canary: Canary): Json {
  const { header, share } = canary;
  const preview = header === undefined ? [] : [{ header: { [header.name]: [header.value] } }];
  const routes: Json[] = [{ handle: [setPool(share === 100 ? "canary" : "main")] }];
  if (splitsVisitors(canary))
    routes.push({ match: [{ not: preview }], handle: [byCookie(route, canary)] });
  if (header !== undefined) routes.push({ match: preview, handle: [setPool("canary")] });
  routes.push({ match: [{ vars: { pool: ["canary"] } }], handle: [onResponse(PRIVATE)] });
  return { handler: "subroute", routes };
}

/**
 * Chooses the pool by the visitor's cookie, which is `REVISION.BUCKET.POOL`.
 * - The revision makes the next canaries get other visitors.
 * - The bucket makes a changed share move as few visitors as possible.
 * - The pool delays a visitor's move until the next page.
 */
function byCookie({ scheme, serviceId }: ServedRoute, { revision = 0, share = 0 }: Canary): Json {
  const name = canaryCookie(serviceId);
  const sent = `{http.request.cookie.${name}}`;
  const bucket = "{http.regexp.visitor.bucket}";
  const formerPool = "{http.regexp.visitor.pool}";

  const bound = bucketBound(share / 100);
  const value = `${revision}.${bucket}.${CHOSEN_POOL}`;
  const add = { ...PRIVATE.add, "Set-Cookie": [`${name}=${value}; ${cookieAttributes(scheme)}`] };
  const withinPage = {
    header: { "Sec-Fetch-Dest": ["*"] },
    not: [{ header: { "Sec-Fetch-Dest": ["document"] } }, { vars: { [formerPool]: [""] } }],
  };
  const isPage = { headers: { "Content-Type": ["text/html*"] } };
  const routes = [
    {
      // The bucket comes from the cookie, or else from the id of the request, which is random.
      match: [
        capture("visitor", sent, `^${revision}\\.${BUCKET}\\.(?P<pool>main|canary)$`),
        capture("visitor", "{http.request.uuid}", `^${BUCKET}`),
      ],
      handle: [onResponse({ require: isPage, add: { Vary: ["Cookie"] } })],
    },
    {
      match: [{ expression: `${bucket} < "${bound}"`, not: [ASSET_WITHOUT_COOKIE] }],
      handle: [setPool("canary")],
    },
    { match: [withinPage], handle: [setPool(formerPool)] },
    {
      match: [{ not: [{ vars: { pool: [formerPool] } }, ASSET_WITHOUT_COOKIE] }],
      handle: [onResponse({ ...PRIVATE, add })],
    },
  ];
  return { handler: "subroute", routes };
}

export function canaryCookie(serviceId: ServiceId): string {
  return `skep-canary-${serviceId}`;
}

/**
 * Returns the bucket below which this share of all buckets lies.
 * @param share is less than 1
 */
export function bucketBound(share: number): string {
  return Math.floor(share * BUCKETS)
    .toString(16)
    .padStart(4, "0");
}

export function cookieAttributes(scheme: ServedRoute["scheme"]): string {
  return `Path=/; HttpOnly; ${scheme === "https" ? "Secure; SameSite=None" : "SameSite=Lax"}`;
}

/** Builds a matcher for `source`. Later handlers read its groups as `{http.regexp.NAME.GROUP}`. */
export function capture(name: string, source: string, pattern: string): Json {
  return { vars_regexp: { [source]: { name, pattern } } };
}

function setPool(pool: string): Json {
  return { handler: "vars", pool };
}

export function onResponse(changes: Json): Json {
  return { handler: "headers", response: { deferred: true, ...changes } };
}
