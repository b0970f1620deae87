/**
 * Ends Go's repeats of a request without a body that a task of `h2c` resets with `PROTOCOL_ERROR`. In Caddy
 * 2.11.2 they go on until the client leaves (https://github.com/golang/go/issues/52459), and no setting
 * limits them.
 *
 * Before each round, Go asks for the URL of a forward proxy, and Caddy keeps the answer in a variable. So
 * the task is named as its own proxy, with the former URL as the path. Once that path shows too many rounds,
 * the URL is made invalid, which fails the request.
 */
import type { Json } from "./caddy-responses.js";

/** `attempt` counts the rounds of one attempt, and `waiting` those of all attempts while no task is reachable. */
export type RoundCounter = "attempt" | "waiting";

const FORMER_URL = "reverse_proxy.proxy";
/** Go also needs another round when a task has ended the kept connection, or has all the streams it allows. */
export const ROUNDS_MAX = 3;
/** The router cannot repeat a request with a body, and such a request does not loop. */
const ROUNDS_WITH_BODY_MAX = 100;
/** The error about the invalid URL quotes it. */
export const TOO_MANY_ROUNDS = "too many rounds of h2c, as after PROTOCOL_ERROR: ";

/** Variables that begin the count again, for the next proxy. */
export const RESET_ROUNDS: Json = { [FORMER_URL]: "" };

/** Limits the idle connections, because Go keeps them by the proxy's URL and never expires them. */
export const KEPT_CONNECTIONS_MAX = 1_000;

/** Over HTTP/2, a body need not announce its size. */
const WITHOUT_BODY: readonly Json[] = [
  { header: { "Content-Length": ["0"] } },
  { header: { "Content-Length": null, "Content-Type": null, "Transfer-Encoding": null } },
];

/** The handler that must precede all proxies of a route. */
export const COUNT_ATTEMPT_ROUNDS: Json = {
  handler: "subroute",
  routes: [
    { group: "rounds", match: WITHOUT_BODY, handle: [countRounds("attempt", ROUNDS_MAX)] },
    { group: "rounds", handle: [countRounds("attempt", ROUNDS_WITH_BODY_MAX)] },
  ],
};

/** Builds the settings with which a transport fails a request after too many rounds. */
export function limitedRounds(counter: RoundCounter): Json {
  const path = `{http.vars.${FORMER_URL}}{h2c.${counter}.suffix}`;
  const url = `{h2c.${counter}.scheme}{http.reverse_proxy.upstream.hostport}/${path}`;
  return { network_proxy: { from: "url", url } };
}

/**
 * Caddy evaluates the placeholders of a map each time they are read. The suffix makes the URL of a later
 * round unique, so that the round opens a connection instead of meeting another one that has ended.
 */
export function countRounds(counter: RoundCounter, limit: number): Json {
  return {
    handler: "map",
    source: `{http.vars.${FORMER_URL}}`,
    destinations: [`{h2c.${counter}.scheme}`, `{h2c.${counter}.suffix}`],
    mappings: [
      { input_regexp: "^$", outputs: ["http://", ""] },
      { input_regexp: `^(?:http:[^h]*){${limit}}`, outputs: [TOO_MANY_ROUNDS, ""] },
    ],
    defaults: ["http://", "{http.request.uuid}"],
  };
}
