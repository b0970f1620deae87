/** `GET /skep/v1/nodes/:id/route-probe?url=URL` lets the node try a route. An extension to Docker's API. */
import type { RouteProbe } from "../../../../shared/docker-api/routes.js";
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import { readCommitted } from "../../../api/api-context.js";
import { findNode } from "../../../api/lookup/core/find-object.js";
import { pathId, queryText } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import { probeRoute } from "../../../dispatcher/node-access/tunnels/probe-route.js";

export const probeRoutes: readonly Route[] = [
  route("GET /skep/v1/nodes/:id/route-probe", {
    summary: "Let the node [try a route](../design/stacks.md#the-route-probe): `?url=URL`",
    isInternal: true,
    role: "operator",
    handle: async (request, context): Promise<RouteProbe> => {
      const url = queryText(request, "url");
      if (url === undefined) throw new InvalidArgumentError("the parameter url must name a route");
      const { id } = await readCommitted(context, (view) => findNode(view, pathId(request)));
      return await probeRoute(context.host.manager().tunnels, id, url);
    },
  }),
];
