/** `GET /skep/v1/routes`: an extension to Docker's API. */
import { explainOnLeader } from "../../../api/explain/explain-on-leader.js";
import { type Route, route } from "../../../api/route.js";
import { ROUTERS } from "../memory.js";
import { showRoutes } from "../show-routes.js";

export const routeListRoutes: readonly Route[] = [
  route("GET /skep/v1/routes", {
    summary: "The routes and the routers, with their problems",
    role: "viewer",
    handle: async (request, context) => {
      return await explainOnLeader(request, context, (view, { time }) =>
        showRoutes(view, context.host.manager().memory.find(ROUTERS), time.atMs),
      );
    },
  }),
];
