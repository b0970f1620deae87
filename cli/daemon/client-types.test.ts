/** The compiler checks these tests (`npm run check -- types`). No request is sent. */
import { expectTypeOf, test } from "vitest";

import type { Node } from "../../shared/docker-api/node-spec.js";
import { type Client, parseResponse } from "./client.js";

test("the route gives the type of the response", () => {
  expectTypeOf(async (client: Client) => {
    const id = "host1";
    expectTypeOf(await client.request("GET /nodes/:id", { id })).toEqualTypeOf<Node>();
    expectTypeOf(
      parseResponse(await client.requestText("GET /nodes/:id", { id })),
    ).toEqualTypeOf<Node>();
    // @ts-expect-error -- the caller cannot choose the type
    await client.request<Node[]>("GET /nodes");
  });
});

test("a request that does not fit its route is refused", () => {
  expectTypeOf(async (client: Client) => {
    // @ts-expect-error -- the path is misspelt
    await client.request("GET /node");
    // @ts-expect-error -- the path has no such method
    await client.request("POST /nodes");
    // @ts-expect-error -- the parameter is missing
    await client.request("GET /nodes/:id");
    // @ts-expect-error -- the path has no parameter
    await client.request("GET /nodes", { id: "host1" });
    // @ts-expect-error -- the body is missing
    await client.request("POST /services/create", {});
    // @ts-expect-error -- the body has no such field
    await client.request("POST /services/create", { body: { Name: "web", Image: "web" } });
    // @ts-expect-error -- the route has no body
    await client.request("POST /swarm/leave", { body: {} });
    // @ts-expect-error -- the upload is missing
    await client.request("POST /skep/v1/swarm/restore", {});
    // @ts-expect-error -- the response is a stream
    await client.request("GET /events");
  });
});
