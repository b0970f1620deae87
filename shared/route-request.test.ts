import { expect, test } from "vitest";

import { routeUrl } from "./route-request.js";

test.each([
  ["GET /nodes", {}, "/nodes"],
  ["GET /services/:id/logs", { id: "a/b?c:id" }, "/services/a%2Fb%3Fc%3Aid/logs"],
  [
    "GET /distribution/*name/json",
    { name: "host:5000/web:id" },
    "/distribution/host:5000/web:id/json",
  ],
  ["GET /v2/*name/blobs/*digest", { name: "a/b", digest: "sha256:1" }, "/v2/a/b/blobs/sha256:1"],
  ["GET /tasks", { query: { filters: undefined } }, "/tasks"],
  [
    "GET /skep/v1/drill",
    { query: { node: ["a", "b&"], n: 0 } },
    "/skep/v1/drill?node=a&node=b%26&n=0",
  ],
] as const)("%s with %j is %s", (route, input, url) => {
  expect(routeUrl(route, { query: {}, ...input })).toBe(url);
});
