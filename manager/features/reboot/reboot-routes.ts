/** The record by which `skep cluster reboot` continues, and keeps a second run out. */
import { RebootUpdate } from "../../../shared/docker-api/maintenance.js";
import { REBOOT_KEY } from "../../../shared/records/reboot.js";
import { writerFor } from "../../api/access/client-writer.js";
import { readCommitted } from "../../api/api-context.js";
import { readJson } from "../../api/request-input.js";
import { type Route, route } from "../../api/route.js";
import { findRecord } from "../../store/records/core/read-records.js";
import { showReboot } from "./core/reboot-lease.js";
import { updateReboot } from "./update-reboot.js";

export const rebootRoutes: readonly Route[] = [
  route("GET /skep/v1/reboot", {
    summary: "The progress and the lease of `skep cluster reboot`",
    isInternal: true,
    role: "admin",
    handle: (_request, context) =>
      readCommitted(context, (view) =>
        showReboot(findRecord(view, "reboot", REBOOT_KEY), context.clock.wallMs()),
      ),
  }),

  route("POST /skep/v1/reboot", {
    summary: "Store the progress and the lease of `skep cluster reboot`",
    isInternal: true,
    role: "admin",
    isRepeatable: true,
    body: RebootUpdate,
    handle: async (request, context) => {
      const sent = readJson(request);
      await writerFor(request, context).update((tx) => updateReboot(tx, sent));
    },
  }),
];
