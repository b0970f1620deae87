/**
 * Keeps a visitor with one version during an update or a rollback, without a reload.
 *
 * While two versions serve, the name for first attempts leads to no task, and a file describes the split.
 * So a request comes here through the error of its first attempt, and costs nothing more at other times.
 */
import type { ServedRoute } from "../../../shared/model/route-table.js";
import { ROUTER_FOLDER } from "../../../shared/model/router.js";
import { UNREACHABLE } from "../../network/dns/core/dns-answers.js";
import { versionName } from "../../network/dns/core/router-names.js";
import type { VersionSplit } from "../../network/dns/core/version-split.js";
import {
  BUCKET,
  bucketBound,
  canaryCookie,
  capture,
  cookieAttributes,
  onResponse,
} from "./caddy-affinity.js";
import { ASSET_PATH, onNotFound, tryOtherVersion } from "./caddy-assets.js";
import {
  sharedName,
  sharedUpstreams,
  type Upstreams,
  upstreamVariables,
  versionProxy,
} from "./caddy-proxy.js";
import type { Json } from "./caddy-responses.js";

export const SPLIT_FILE_PREFIX = "versions-";
const COOKIE_PREFIX = "skep-version-";
const CHOICE_ROUTE = "choose version";

/** The content of a service's file in the router's folder. */
export function splitText({ former, initial, next, revision }: VersionSplit): string {
  const bound = bucketBound(next.tasks.length / (next.tasks.length + former.tasks.length));
  return [former.id, next.id, initial.id, revision, bound].join(" ");
}

const SPLIT = `^(?P<former>\\d+) (?P<next>\\d+) (?P<initial>\\d+) (?P<revision>\\d+) ${BUCKET}$`;
const FORMER = "{http.regexp.split.former}";
const NEXT = "{http.regexp.split.next}";
const CHOSEN = "{http.vars.version}";
/** The version that the visitor has had so far. It may be one of an earlier update. */
const SEEN = "{http.regexp.seen.version}";
const SEEN_BUCKET = "{http.regexp.seen.bucket}";

/** Builds the route for the error of a first attempt. It invokes the routes of `versionRoutes`. */
export function duringUpdate({ scheme, serviceId }: ServedRoute, upstreams: Upstreams): Json {
  const file = `/${SPLIT_FILE_PREFIX}${serviceId}`;
  const variables = {
    ...upstreamVariables(upstreams),
    service: serviceId,
    split: `{file.${ROUTER_FOLDER}${file}}`,
    version_cookie: `{http.request.cookie.${COOKIE_PREFIX}${serviceId}}`,
    canary_cookie: `{http.request.cookie.${canaryCookie(serviceId)}}`,
    cookie_attributes: cookieAttributes(scheme),
  };
  const isSplit = {
    vars: { "{http.reverse_proxy.upstream.host}": [UNREACHABLE] },
    file: { root: ROUTER_FOLDER, try_files: [file] },
  };
  return {
    match: [isSplit],
    handle: [
      { handler: "vars", ...variables },
      { handler: "invoke", name: sharedName("versions", upstreams) },
    ],
  };
}

/**
 * Builds the named routes that choose a version and send the request there. Routes with similar
 * upstreams share them. If the file has just been removed, the request goes on to its later
 * attempts.
 */
export function versionRoutes(like: Upstreams): [name: string, route: Json][] {
  const upstreams = sharedUpstreams(like);
  const name = versionName("{http.vars.service}", CHOSEN);
  const route = {
    match: [capture("split", "{http.vars.split}", SPLIT)],
    handle: [
      { handler: "invoke", name: CHOICE_ROUTE },
      versionProxy(name, upstreams, onNotFound(tryOtherVersion(upstreams))),
    ],
  };
  return [
    [sharedName("versions", like), route],
    [CHOICE_ROUTE, { handle: [{ handler: "subroute", routes: [...CHOOSE, ...SET_COOKIE] }] }],
  ];
}

/** Matches a request for a page. Browsers send `Sec-Fetch-Dest` only over HTTPS. */
const PAGE: readonly Json[] = [
  { header: { "Sec-Fetch-Dest": ["document"] } },
  { header: { "Sec-Fetch-Dest": null, Accept: ["*text/html*"] } },
];
/** Matches a program, or a browser's script over plain HTTP, whose version is not known yet. */
const NEW_CLIENT: Json = {
  header: { "Sec-Fetch-Dest": null },
  not: [{ vars: { [SEEN]: [FORMER, NEXT] } }, { path_regexp: { pattern: ASSET_PATH } }, ...PAGE],
};
const WAS_CANARY: Json = {
  expression: `{http.vars.canary_cookie}.startsWith({http.regexp.split.revision} + ".") && {http.vars.canary_cookie}.endsWith(".canary")`,
};

/**
 * The cookie is `BUCKET.VERSION`. The next version has the lowest buckets, as many as its share of the tasks.
 * A visitor moves there only with a page, and never back. Each rule takes precedence over those before it.
 */
const CHOOSE: readonly Json[] = [
  {
    // The bucket comes from the cookie, or else from the id of the request, which is random.
    match: [
      capture("seen", "{http.vars.version_cookie}", `^${BUCKET}\\.(?P<version>\\d+)$`),
      capture("seen", "{http.request.uuid}", `^${BUCKET}`),
    ],
    handle: [choose("{http.regexp.split.initial}")],
  },
  { match: [{ vars: { [SEEN]: [FORMER] } }, NEW_CLIENT, ...PAGE], handle: [choose(FORMER)] },
  {
    match: [NEW_CLIENT, ...PAGE].map((match) => ({
      ...match,
      expression: `${SEEN_BUCKET} < {http.regexp.split.bucket}`,
    })),
    handle: [choose(NEXT)],
  },
  { match: [{ vars: { [SEEN]: [NEXT] } }, WAS_CANARY], handle: [choose(NEXT)] },
];

const COOKIE = `${COOKIE_PREFIX}{http.vars.service}=${SEEN_BUCKET}.${CHOSEN}; {http.vars.cookie_attributes}`;
const ADD_COOKIE = { add: { "Set-Cookie": [COOKIE] } };

/**
 * `Cache-Control` is never changed. The cookie of a page names that page's version, so a cache may keep it.
 * Some caches skip a response with a cookie, so no other response that they could keep gets one.
 */
const SET_COOKIE: readonly Json[] = [
  {
    match: PAGE.map((match) => ({ ...match, not: [{ vars: { [SEEN]: [CHOSEN] } }] })),
    handle: [onResponse(ADD_COOKIE)],
  },
  {
    match: [NEW_CLIENT],
    handle: [null, ["*private*", "*no-store*", "*no-cache*"]].map((values) =>
      onResponse({ ...ADD_COOKIE, require: { headers: { "Cache-Control": values } } }),
    ),
  },
];

function choose(version: string): Json {
  return { handler: "vars", version };
}
