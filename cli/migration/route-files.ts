/** The secrets and configs that routes name. No task mounts them. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { routesOf } from "../../shared/model/route.js";

export function routeFiles(specs: readonly ServiceSpec[]): Record<"configs" | "secrets", string[]> {
  const routes = specs.flatMap((spec) => routesOf(spec));
  return {
    secrets: routes
      .flatMap(({ auth, tls }) => [auth, tls.kind === "own" ? tls.secret : undefined])
      .filter((name) => name !== undefined),
    configs: routes.map(({ caddy }) => caddy).filter((caddy) => caddy !== undefined),
  };
}
