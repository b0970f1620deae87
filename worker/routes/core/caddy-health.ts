/** The health URL. A file switches its answer, because a reload would hold back new connections. */
import { HEALTH_PATH, ROUTER_FOLDER } from "../../../shared/model/router.js";
import { answer, type Json } from "./caddy-responses.js";

/**
 * This file in the router's folder has the time until which the router is unhealthy, in seconds
 * since 1970. It expires, because `skepd` may end while Caddy goes on.
 */
export const UNHEALTHY_UNTIL = "unhealthy-until";

/** Caddy logs an error when it reads a missing file. */
const IF_MARKED: Json = {
  match: [{ file: { root: ROUTER_FOLDER, try_files: [`/${UNHEALTHY_UNTIL}`] } }],
  handle: [{ handler: "vars", until: `0{file.${ROUTER_FOLDER}/${UNHEALTHY_UNTIL}}` }],
};

const IF_NOT_EXPIRED: Json = {
  match: [{ expression: "int({http.vars.until}) > int({time.now.unix})" }],
  handle: [answer(503, "This router is unhealthy.")],
};

/** This route must precede the challenge of ACME, which gives the answer of a healthy router. */
export const UNHEALTHY: Json = {
  match: [{ path: [HEALTH_PATH] }],
  handle: [
    { handler: "vars", until: "0" },
    { handler: "subroute", routes: [IF_MARKED, IF_NOT_EXPIRED] },
  ],
};
