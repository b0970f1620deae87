/**
 * The routes of a service that fail. The key is the service's id. The record exists from when the routes
 * first work until the service has no routes or no replicas, so a start is no failure.
 */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Text, TextList } from "../docker-api/schema.js";

const RouteFailure = Type.Object({
  cause: choice("routers", "configuration", "tasks", "errors"),
  problem: Text,
  /** The addresses of the routes. */
  routes: TextList,
});
export type RouteFailure = Static<typeof RouteFailure>;

export const RouteHealthFacts = Type.Object({
  failures: Type.Array(RouteFailure),
  /** The routes that left `failures` in the last change because they work, and not because they are gone. */
  recovered: TextList,
});
