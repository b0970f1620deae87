import { afterEach, expect, expectTypeOf, test, vi } from "vitest";

import type { Node } from "../../shared/docker-api/node-spec.js";
import { request } from "./requests.js";

afterEach(() => vi.unstubAllGlobals());

test("a change is sent as JSON to a relative path, also if its route has no body", async () => {
  const fetch = vi.fn(async () => new Response(""));
  vi.stubGlobal("fetch", fetch);
  await request("POST /skep/v1/services/:id/abort", { id: "web", query: { version: 3 } });
  const sent = { method: "POST", headers: { "content-type": "application/json" }, body: "{}" };
  expect(fetch.mock.calls).toMatchObject([["./skep/v1/services/web/abort?version=3", sent]]);
});

// The compiler checks this test: `npm run check -- dashboard-types`.
test("requests have the types of their routes", () => {
  expectTypeOf(async () => {
    expectTypeOf(await request("GET /nodes/:id", { id: "host1" })).toEqualTypeOf<Node>();
    // @ts-expect-error -- the path is misspelt
    await request("GET /node");
    // @ts-expect-error -- the parameter is missing
    await request("GET /nodes/:id");
    // @ts-expect-error -- the body is missing
    await request("POST /nodes/:id/update", { id: "host1" });
  });
});
