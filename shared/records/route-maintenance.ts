/**
 * Routes that show a maintenance page. They are named by their addresses, so no deployment, rollback or
 * move of a route changes that. The private part has the page, and is empty for the default page.
 */
import { Type } from "@sinclair/typebox";

import { Int64, TextList } from "../docker-api/schema.js";

export const RouteMaintenanceFacts = Type.Object({
  /** The routes' addresses, as `routeAddress` gives them. No two records have the same address. */
  addresses: TextList,
  retryAfterS: Int64,
  /** The ranges of the clients that still reach the application. */
  allowed: TextList,
});
