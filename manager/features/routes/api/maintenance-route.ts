/** `POST /skep/v1/routes/maintenance` turns the maintenance page of routes on and off. An extension to Docker's API. */
import { RouteMaintenanceRequest } from "../../../../shared/docker-api/routes.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { readJson } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import { checkRequest } from "../maintenance/check-request.js";
import { selectAddresses } from "../maintenance/core/select-routes.js";
import { beginMaintenance, endMaintenance } from "../maintenance/write-maintenance.js";

export const maintenancePageRoutes: readonly Route[] = [
  route("POST /skep/v1/routes/maintenance", {
    summary: "Turn [the maintenance page](../guides/https.md#show-a-maintenance-page) on or off",
    role: "operator",
    isRepeatable: true,
    body: RouteMaintenanceRequest,
    handle: async (request, context) => {
      const body = readJson(request);
      checkRequest(body);
      return await writerFor(request, context).update((tx) => {
        const Addresses = selectAddresses(tx.view, body);
        endMaintenance(tx, new Set(Addresses));
        if (body.State === "on") beginMaintenance(tx, Addresses, body);
        return { Addresses };
      });
    },
  }),
];
