import { expect, test } from "vitest";

import { asCaddyfile, handlerOf, withOwnLines } from "./directives.js";

const site = (...handle: object[]) => ({ listen: [":80"], routes: [{ handle }] });
const adapted = (servers: object, others = {}) => ({ apps: { http: { servers }, ...others } });

test.each([
  "import /etc/passwd",
  "respond {fi\rle./etc/passwd}",
  'encode gzip\n  "import" a',
  "respond {file./etc/passwd}",
  "respond {env.A}",
  "respond {$A}",
])("%j is refused before Caddy reads it", (directives) =>
  expect(() => asCaddyfile(directives)).toThrow("would read from the router"),
);

test.each([
  [
    adapted({
      a: site({ handler: "subroute", routes: [{ handle: [{ handler: "reverse_proxy" }] }] }),
    }),
    "reverse_proxy is not allowed",
  ],
  [adapted({ a: site({ handler: "map" }) }), "map is not allowed"],
  [
    adapted({ a: { routes: [{ match: [{ not: [{ file: {} }] }] }] } }),
    "matcher file is not allowed",
  ],
  [adapted({ a: site(), b: site() }), "cannot add sites"],
  [adapted({ a: site() }, { tls: {} }), "router's tls"],
  [adapted({ a: { ...site(), errors: {} } }), "router's errors"],
  [{ ...adapted({ a: site() }), logging: {} }, "router's logging"],
])("what reaches beyond the route is refused: %#", (config, problem) => {
  expect(() => handlerOf(config)).toThrow(problem);
});

test("handlers that change requests and answers become one handler", () => {
  const own = site({ handler: "headers" }, { handler: "encode" });
  expect(handlerOf(adapted({ a: own }))).toEqual({ handler: "subroute", routes: own.routes });
});

test("errors name the line of the user's config", () => {
  expect(withOwnLines("Caddyfile:3: unrecognized directive")).toBe(
    "line 2: unrecognized directive",
  );
});
