/** The directories and anonymous volumes that tie services to hosts, and the choice of another host. */
import { RelocateRequest } from "../../../../shared/docker-api/host-data.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { readCommitted } from "../../../api/api-context.js";
import { idempotent, readJson } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import { checkReadableByManagers, RECORDS_FORMAT } from "../../../store/core/manager-formats.js";
import { putDirectories } from "../records/write-volumes.js";
import { fileWarnings, planRelocation, relocationWarnings } from "./core/plan-relocation.js";
import { listHostData } from "./core/show-host-data.js";

export const hostDataRoutes: readonly Route[] = [
  route("GET /skep/v1/host-data", {
    summary: "The directories and anonymous volumes that tie services to hosts",
    isInternal: true,
    role: "viewer",
    handle: async (_request, context) => await readCommitted(context, listHostData),
  }),

  route("POST /skep/v1/services/relocate", {
    summary: "Choose another host for services with directories or anonymous volumes",
    isInternal: true,
    role: "admin",
    isRepeatable: true,
    body: RelocateRequest,
    handle: async (request, context) => {
      const body = readJson(request);
      return await writerFor(request, context).update(
        (tx) => {
          checkReadableByManagers(tx.view, RECORDS_FORMAT);
          const planned = planRelocation(tx.view, body, tx.atMs);
          const ofFiles = fileWarnings(tx.view, planned);
          for (const [slot, facts] of planned) putDirectories(tx, slot, facts);
          return { Warnings: [...ofFiles, ...relocationWarnings(tx.view, body)] };
        },
        idempotent(request, "relocate-services", () => ({ Warnings: [] })),
      );
    },
  }),
];
