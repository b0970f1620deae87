/** The routes that only clients of release 0.4.0 call, because they carry out their deployments themselves. */
import { ObjectRestore } from "../../../../shared/docker-api/release.js";
import { RouteSwitch } from "../../../../shared/docker-api/routes.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { readJson } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import { switchRoutes } from "../../routes/route-owners.js";
import { restoreChanges } from "../deployments/rollback/restore-object.js";
import { leaseOf } from "../releases/deployments.js";
import { deployerOf } from "./deployment-routes.js";

export const earlierDeploymentRoutes: readonly Route[] = [
  route("POST /skep/v1/stacks/:id/deployments/:deployment/routes", {
    summary: "Move routes between services, for clients of 0.4.0",
    isInternal: true,
    role: "operator",
    body: RouteSwitch,
    handle: async (request, context) => {
      const change = readJson(request);
      await writerFor(request, context).update((tx) =>
        switchRoutes(tx, leaseOf(tx.view, deployerOf(request)).key, change),
      );
    },
  }),

  route("POST /skep/v1/stacks/:id/deployments/:deployment/restore", {
    summary: "Restore an object of a release, for clients of 0.4.0",
    isInternal: true,
    role: "operator",
    body: ObjectRestore,
    handle: async (request, context) => {
      const object = readJson(request);
      await writerFor(request, context).update((tx) => {
        for (const change of restoreChanges(tx, deployerOf(request), object, context.random))
          tx.apply(change);
      });
    },
  }),
];
