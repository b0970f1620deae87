import { describe, expectTypeOf, test } from "vitest";

import { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { SwarmSpec } from "../../shared/docker-api/swarm-spec.js";
import { pathId, readJson } from "./request-input.js";
import { proxiedRoute, route, type RouteReply, SerializedJson } from "./route.js";

const role = "admin";
const handle = (): undefined => undefined;

// `npm run check -- types` checks these tests. No route is served.
describe("the compiler refuses", () => {
  test("a response that does not fit the route's types", () => {
    route("GET /swarm/unlockkey", { role, handle: () => ({ UnlockKey: "" }) });
    // @ts-expect-error -- the path is misspelt
    route("GET /swarm/unlock-key", { role, handle: () => ({ UnlockKey: "" }) });
    // @ts-expect-error -- the field has another name
    route("GET /swarm/unlockkey", { role, handle: () => ({ Key: "" }) });
    // @ts-expect-error -- the field has another type
    route("GET /swarm/unlockkey", { role, handle: async () => ({ UnlockKey: 1 }) });
    // @ts-expect-error -- the response is missing
    route("GET /swarm/unlockkey", { role, handle: async () => {} });
    // @ts-expect-error -- the text is that of another type
    route("GET /swarm/unlockkey", { role, handle: () => new SerializedJson<number>("1") });
    // @ts-expect-error -- the response must be empty
    route("POST /swarm/leave", { role, handle: async () => ({ Left: true }) });
    expectTypeOf<RouteReply>().not.toHaveProperty("send");
  });

  test("a body that clients do not send", () => {
    route("POST /swarm/update", { role, body: SwarmSpec, handle });
    // @ts-expect-error -- the body is another one
    route("POST /swarm/update", { role, body: ServiceSpec, handle });
    // @ts-expect-error -- the schema is missing
    route("POST /swarm/update", { role, handle });
    // @ts-expect-error -- the route has no body
    route("POST /swarm/leave", { role, body: SwarmSpec, handle });
    // @ts-expect-error -- the media type of the upload is missing
    route("POST /skep/v1/swarm/restore", { role, handle: () => ({ NodeID: "" }) });
  });

  test("a handler that reads what clients do not send", () => {
    route("POST /swarm/update", {
      role,
      body: SwarmSpec,
      handle: async (request) => {
        expectTypeOf(readJson(request)).toEqualTypeOf<SwarmSpec>();
        // @ts-expect-error -- the body is another one
        readJson<ServiceSpec>(request);
        // @ts-expect-error -- the path has no parameter
        pathId(request);
      },
    });
    route("DELETE /services/:id", {
      role,
      handle: async (request) => {
        pathId(request);
        // @ts-expect-error -- the route has no body
        readJson(request);
      },
    });
  });

  test("a route without a role", () => {
    // @ts-expect-error -- the role is missing
    route("POST /swarm/leave", { handle });
    // @ts-expect-error -- the role is missing
    proxiedRoute("GET /events", {});
  });
});
