import { expect, test } from "vitest";

import { engineRoute } from "./engine-route.js";

test.each([
  ["/_ping", "/_ping"],
  ["/networks?filters=a/b", "/networks"],
  ["/containers/json", "/containers/json"],
  ["/containers/create", "/containers/create"],
  ["/containers/4f7/json", "/containers/{id}/json"],
  ["/containers/4f7", "/containers/{id}"],
  ["/images/registry:5000/team/web:1/json", "/images/{id}/json"],
  ["/networks/sk1/connect", "/networks/{id}/connect"],
])("the route of %s", (path, route) => {
  expect(engineRoute(path)).toBe(route);
});
