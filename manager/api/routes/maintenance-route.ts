/** `POST /skep/v1/routes/maintenance` turns the maintenance page of routes on and off. An extension to Docker's API. */
import type { FastifyInstance } from "fastify";

import { RouteMaintenanceRequest } from "../../../shared/docker-api/routes.js";
import { checkRequest } from "../../routes/maintenance/check-request.js";
import { selectAddresses } from "../../routes/maintenance/core/select-routes.js";
import { beginMaintenance, endMaintenance } from "../../routes/maintenance/write-maintenance.js";
import { writerFor } from "../access/client-writer.js";
import type { ApiContext } from "../api-context.js";
import { readJson } from "../request-input.js";
import { serve } from "../route-handler.js";

export function serveRouteMaintenance(app: FastifyInstance, context: ApiContext): void {
  serve(app, "POST /skep/v1/routes/maintenance", async (request) => {
    const body = readJson(request, RouteMaintenanceRequest);
    checkRequest(body);
    return await writerFor(request, context).update((tx) => {
      const Addresses = selectAddresses(tx.view, body);
      endMaintenance(tx, new Set(Addresses));
      if (body.State === "on") beginMaintenance(tx, Addresses, body);
      return { Addresses };
    });
  });
}
