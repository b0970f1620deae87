import * as fc from "fast-check";
import { expect, test } from "vitest";

import { InvalidArgumentError } from "../errors/cluster-error.js";
import { parseRoute, routesOf } from "./route.js";

test.each([
  [
    "Shop.Example.com:3000",
    { host: "shop.example.com", path: "", target: { port: 3000 }, tls: { kind: "acme" } },
  ],
  [
    "shop.test/api/:80,strip",
    { path: "/api", target: { port: 80, prefix: "stripped" }, tls: { kind: "local" } },
  ],
  ["shop.test:80/api,h2c", { path: "/api", target: { port: 80, protocol: "h2c" } }],
  ["BÜCHER.test.:80,sticky", { host: "xn--bcher-kva.test", target: { sticky: true } }],
  ["*.bu\u0308cher。test:80", { host: "*.xn--bcher-kva.test", tls: { kind: "local" } }],
  ["straße.de:80", { host: "xn--strae-oqa.de" }],
  ["a.de,redirect=HTTPS://Bücher.de.:8/A", { target: { url: "https://xn--bcher-kva.de:8/A" } }],
  ["localhost:80", { tls: { kind: "local" } }],
  ["latest.com:80", { tls: { kind: "acme" } }],
  ["*.example.com:80,cert=star", { host: "*.example.com", tls: { kind: "own", secret: "star" } }],
  [
    "a.com:80,tls=off,auth=users,caddy=extra",
    { tls: { kind: "off" }, auth: "users", caddy: "extra" },
  ],
  ["www.a.com,redirect=https://a.com/", { target: { kind: "redirect", url: "https://a.com" } }],
])("%s is a route", (text, route) => {
  expect(parseRoute(text)).toMatchObject(route);
});

test.each([
  ["shop.test", "needs the port"],
  ["shop.test:65536", "from 1 to 65535"],
  ["shop.test:1/a:2", "two ports"],
  ["https://shop.test:80", "leave out the scheme"],
  ["10.0.0.1:80", "not an address"],
  ["a.test..:80", "host name"],
  ["ü@a.test:80", "host name"],
  ["ü\ufeff.test:80", "host name"],
  ["ü%41.test:80", "host name"],
  ["｛env.HOME｝.test:80", "host name"],
  ["１０.0.0.1.:80", "not an address"],
  ["a.test:80,sticky=no", "takes no value"],
  ["a.test,redirect=https://b.test,sticky", "takes no port, sticky"],
  ["ü.test,redirect=https://Ü.test.", "to itself"],
  ["a.*.test:80", "host name"],
  ["{env.HOME}.test:80", "host name"],
  ['a".test:80', "host name"],
  ["a.test\n:80", "host name"],
  ["a.test:80\n", "from 1 to 65535"],
  ["a.test/{http.request.host}:80", "a path is"],
  ["a.test/a*:80", "a path is"],
  ["a.test/../a:80", "a path is"],
  ["a.test//a:80", "a path is"],
  ["a.com:80,tls=off,cert=a", "either cert or tls"],
  ["a.com:80,auth", "name of a secret"],
  ["a.com:80,auth=a,auth=b", "twice"],
  ["a.com/b,redirect=https://a.com/b/", "to itself"],
  ["a.com:80,stripp", "not one of the options"],
  ["a.com:80,redirect=https://b.com", "takes no port"],
  ["a.com,redirect=https://b.com/{file./etc/passwd}", "needs a URL"],
  ["a.com,redirect=https://b.com\r\nSet-Cookie: a", "needs a URL"],
])("%j is refused: %s", (text, problem) => {
  expect(() => parseRoute(text)).toThrow(problem);
});

test("a route with a quote, a brace or white space anywhere is refused", async () => {
  const texts = ["a.test/b:80,auth=c,caddy=d,cert=e", "a.test/b,redirect=https://c.test/d,tls=off"];
  for (const text of texts) parseRoute(text);
  const marks = fc.constantFrom('"', "'", "`", "{", "}", "\\", "\n", "\r", " ", "\0");
  await fc.assert(
    fc.property(fc.constantFrom(...texts), fc.nat(50), marks, (text, at, mark) => {
      expect(() => parseRoute(text.slice(0, at) + mark + text.slice(at))).toThrow(
        InvalidArgumentError,
      );
    }),
    { numRuns: 2_000 },
  );
});

test("an invalid route that an earlier release has stored leaves the others in effect", () => {
  expect(routesOf({ Labels: { "skep.route": "{ a.test:80\n" } })).toMatchObject([
    { host: "a.test" },
  ]);
});
