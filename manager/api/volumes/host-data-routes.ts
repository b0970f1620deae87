/** The directories and anonymous volumes that tie services to hosts, and the choice of another host. */
import type { FastifyInstance } from "fastify";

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
import { type ApiContext, readCommitted } from "../api-context.js";
import { idempotent, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";

export function serveHostData(app: FastifyInstance, context: ApiContext): void {
  serve(app, "GET /skep/v1/host-data", async () => await readCommitted(context, listHostData));

  serve(app, "POST /skep/v1/services/relocate", async (request) => {
    const body = readJson(request, RelocateRequest);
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
  });
}
