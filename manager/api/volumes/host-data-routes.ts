/** The directories and anonymous volumes that tie services to hosts, and the choice of another host. */
import { RelocateRequest } from "../../../shared/docker-api/host-data.js";
import {
  fileWarnings,
  planRelocation,
  relocationWarnings,
} from "../../services/core/plan-relocation.js";
import { checkReadableByManagers, RECORDS_FORMAT } from "../../store/core/manager-formats.js";
import { listHostData } from "../../volumes/core/placement/host-data.js";
import { putDirectories } from "../../volumes/write-volumes.js";
import { writerFor } from "../access/client-writer.js";
import { readCommitted } from "../api-context.js";
import { idempotent, readJson } from "../request-input.js";
import { type Route, route } from "../route.js";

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
