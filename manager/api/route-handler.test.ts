import { readFile } from "node:fs/promises";

import type { FastifyInstance } from "fastify";
import { describe, expect, expectTypeOf, test } from "vitest";

import { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { SwarmSpec } from "../../shared/docker-api/swarm-spec.js";
import { ApiFixture } from "../../test/setup/api-fixture.js";
import type { RouteRoles } from "./access/core/route-roles.js";
import { pathId, readJson } from "./request-input.js";
import { type RouteReply, SerializedJson, serve } from "./route-handler.js";

test("the server has a handler for each of its routes in the table, and no others", async () => {
  // The table is a type, so only its source can list the routes.
  const source = await readFile(
    new URL("../../shared/docker-api/api-routes.ts", import.meta.url),
    "utf8",
  );
  const listed = /interface ServedRoutes .*?^}/ms.exec(source)?.[0].match(/(?<=^ +")[^"]+/gm);
  await using api = await ApiFixture.start();
  const served = api.server.routes.filter((route) => !route.startsWith("HEAD "));
  expect(served.toSorted()).toEqual(listed?.toSorted());
});

// `npm run check -- types` checks these tests. No handler is registered.
describe("the compiler refuses", () => {
  test("a response that does not fit the table", () => {
    expectTypeOf((app: FastifyInstance) => {
      serve(app, "GET /swarm/unlockkey", () => ({ UnlockKey: "" }));
      // @ts-expect-error -- the path is misspelt
      serve(app, "GET /swarm/unlock-key", () => ({ UnlockKey: "" }));
      // @ts-expect-error -- the field has another name
      serve(app, "GET /swarm/unlockkey", () => ({ Key: "" }));
      // @ts-expect-error -- the field has another type
      serve(app, "GET /swarm/unlockkey", async () => ({ UnlockKey: 1 }));
      // @ts-expect-error -- the response is missing
      serve(app, "GET /swarm/unlockkey", async () => {});
      // @ts-expect-error -- the text is that of another type
      serve(app, "GET /swarm/unlockkey", () => new SerializedJson<number>("1"));
      // @ts-expect-error -- the response must be empty
      serve(app, "POST /swarm/leave", async () => ({ Left: true }));
    });
    expectTypeOf<RouteReply>().not.toHaveProperty("send");
  });

  test("a handler that reads what clients do not send", () => {
    expectTypeOf((app: FastifyInstance) => {
      serve(app, "POST /swarm/update", async (request) => {
        readJson(request, SwarmSpec);
        // @ts-expect-error -- the body is another one
        readJson(request, ServiceSpec);
        // @ts-expect-error -- the path has no parameter
        pathId(request);
      });
      serve(app, "DELETE /services/:id", async (request) => {
        pathId(request);
        // @ts-expect-error -- the route has no body
        readJson(request, ServiceSpec);
      });
    });
  });

  test("a role for a misspelt route", () => {
    expectTypeOf<RouteRoles>({ "GET /nodes": "viewer" });
    // @ts-expect-error -- the path is misspelt
    expectTypeOf<RouteRoles>({ "GET /node": "viewer" });
  });
});
