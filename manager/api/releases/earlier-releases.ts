/** The routes that only clients of release 0.4.0 call, because they carry out their deployments themselves. */
import type { FastifyInstance } from "fastify";

import { ObjectRestore } from "../../../shared/docker-api/release.js";
import { RouteSwitch } from "../../../shared/docker-api/routes.js";
import { restoreChanges } from "../../deployments/rollback/restore-object.js";
import { leaseOf } from "../../releases/deployments.js";
import { switchRoutes } from "../../routes/route-owners.js";
import { writerFor } from "../access/client-writer.js";
import type { ApiContext } from "../api-context.js";
import { readJson } from "../request-input.js";
import { serve } from "../route-handler.js";
import { deployerOf } from "./deployment-routes.js";

export function serveEarlierDeployments(app: FastifyInstance, context: ApiContext): void {
  serve(app, "POST /skep/v1/stacks/:id/deployments/:deployment/routes", async (request) => {
    const change = readJson(request, RouteSwitch);
    await writerFor(request, context).update((tx) =>
      switchRoutes(tx, leaseOf(tx.view, deployerOf(request)).key, change),
    );
  });

  serve(app, "POST /skep/v1/stacks/:id/deployments/:deployment/restore", async (request) => {
    const object = readJson(request, ObjectRestore);
    await writerFor(request, context).update((tx) => {
      for (const change of restoreChanges(tx, deployerOf(request), object, context.random))
        tx.apply(change);
    });
  });
}
