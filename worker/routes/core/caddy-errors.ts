/** What Caddy does with its own errors. An application's response is never one, whatever its status. */
import type { Json } from "./caddy-responses.js";

const STATUS = "{http.error.status_code}";
const TITLE = `${STATUS} {http.error.status_text}`;
const ADVICE = "This site is not available at the moment. Please try again later.";

export const SERVER_ERROR = { vars_regexp: { [STATUS]: { pattern: "^5" } } };
/** Clients of gRPC derive their code from the status, and would read a body as a message. */
const GETS_PAGE = { ...SERVER_ERROR, not: [{ protocol: "grpc" }] };

/** A server's routes for errors. */
export const ERROR_PAGES: readonly Json[] = [
  {
    match: [{ ...GETS_PAGE, header: { Accept: ["*text/html*"] } }],
    handle: [page("html", noticePage(TITLE, ADVICE))],
  },
  { match: [GETS_PAGE], handle: [page("plain", `${TITLE}\n${ADVICE}\n`)] },
];

/**
 * This must be the last of a subroute's routes for errors: Caddy would otherwise go on to the next
 * route.
 */
export const RETHROW: Json = {
  handle: [{ handler: "error", status_code: STATUS, error: "{http.error.message}" }],
};

/**
 * Runs `tried`, and passes those of its errors that fit `match` to `handle`. Caddy also sends the
 * errors of all later handlers here.
 */
export function onError(tried: readonly Json[], match: Json, handle: readonly Json[]): Json {
  const errors = { routes: [{ match: [match], handle }, RETHROW] };
  return { handler: "subroute", routes: [{ handle: tried }], errors };
}

export function noticePage(title: string, advice: string): string {
  return `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>${title}</title>
<body style="font-family: sans-serif; margin: 20vh 1em; text-align: center">
<h1>${title}</h1>
<p>${advice}</p>
`;
}

/**
 * The page keeps the error's status, and drops the cookies that name the tasks that have failed.
 */
function page(type: "html" | "plain", body: string): Json {
  const headers = {
    "Content-Type": [`text/${type}; charset=utf-8`],
    "Cache-Control": ["no-store"],
    "Set-Cookie": [],
  };
  return { handler: "static_response", headers, body };
}
