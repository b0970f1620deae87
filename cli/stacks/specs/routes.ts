/** The routes of a service of a Compose file: `x-route`, and the label that `docker stack` can set too. */
import { ROUTE_LABEL, routeTexts } from "../../../shared/model/route.js";
import { withRoutes } from "../../flags/routes.js";
import type { ComposeFile } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import { objectName } from "./file-objects.js";

export function labelledRoutes({ deploy }: ComposeService): string[] {
  return routeTexts(Object.fromEntries(deploy?.labels ?? []));
}

/**
 * A route of `x-route` replaces that of the label with the same host and path.
 * @throws UsageError if `x-route` or the label has the same host and path twice
 */
export function routeLabel(
  stack: string,
  service: ComposeService,
  model: ComposeFile,
): Record<string, string> {
  const labelled = withRoutes(undefined, labelledRoutes(service));
  const routes = withRoutes(labelled, service["x-route"])?.[ROUTE_LABEL];
  if (routes === undefined) return {};
  // A name that the file does not define refers to an existing object of the cluster.
  const named = (_: string, option: string, key: string): string => {
    const definitions = option === "caddy" ? model.configs : model.secrets;
    return `,${option}=${definitions?.has(key) ? objectName(stack, key, definitions) : key}`;
  };
  return { [ROUTE_LABEL]: routes.replaceAll(/,(auth|caddy|cert)=([^,\s]+)/g, named) };
}
