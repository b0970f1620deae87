/** `/skep/v1/drain/plan` and `/skep/v1/reboot`: extensions to Docker's API. */
import type { FastifyInstance } from "fastify";

import { DrainPlanRequest, RebootUpdate } from "../../../shared/docker-api/maintenance.js";
import { REBOOT_KEY } from "../../../shared/records/reboot.js";
import { findRecord } from "../../records/core/read-records.js";
import { writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { disconnection, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";
import { runInSlices } from "../run-in-slices.js";
import { predictDrain } from "./core/predict-drain.js";
import { showReboot } from "./core/reboot-lease.js";
import { updateReboot } from "./update-reboot.js";

export function serveMaintenance(app: FastifyInstance, context: ApiContext): void {
  const { clock } = context;
  serve(app, "POST /skep/v1/drain/plan", async (request, reply) => {
    const sent = readJson(request, DrainPlanRequest);
    const steps = await readCommitted(context, (view) =>
      predictDrain(view, sent, { nowMs: clock.nowMs(), atMs: clock.wallMs() }),
    );
    return await runInSlices(steps, clock, disconnection(reply));
  });

  serve(app, "GET /skep/v1/reboot", () =>
    readCommitted(context, (view) =>
      showReboot(findRecord(view, "reboot", REBOOT_KEY), clock.wallMs()),
    ),
  );

  serve(app, "POST /skep/v1/reboot", async (request) => {
    const sent = readJson(request, RebootUpdate);
    await writerFor(request, context).update((tx) => updateReboot(tx, sent));
  });
}
