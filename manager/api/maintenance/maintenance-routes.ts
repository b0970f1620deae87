/** Drains, handovers and reboots of nodes: extensions to Docker's API. */
import type { FastifyInstance } from "fastify";

import { runInSlices } from "../../../shared/async/run-in-slices.js";
import {
  DrainPlanRequest,
  DrainRequest,
  HandoverRequest,
  RebootUpdate,
} from "../../../shared/docker-api/maintenance.js";
import { newId } from "../../../shared/model/ids.js";
import { REBOOT_KEY } from "../../../shared/records/reboot.js";
import { predictDrain } from "../../drains/core/predict-drain.js";
import { beginDrain, beginHandover } from "../../drains/drains.js";
import { findNode } from "../../lookup/core/find-object.js";
import { showReboot } from "../../reboots/core/reboot-lease.js";
import { updateReboot } from "../../reboots/update-reboot.js";
import { findRecord } from "../../records/core/read-records.js";
import { userOf, writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { disconnection, pathId, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";

export function serveMaintenance(app: FastifyInstance, context: ApiContext): void {
  const { clock } = context;
  serve(app, "POST /skep/v1/drain/plan", async (request, reply) => {
    const sent = readJson(request, DrainPlanRequest);
    const steps = await readCommitted(context, (view) =>
      predictDrain(view, sent, { nowMs: clock.nowMs(), atMs: clock.wallMs() }),
    );
    return await runInSlices(steps, clock, disconnection(reply));
  });

  // A repetition of these two requests joins the running operation, or begins one for what is left.
  serve(app, "POST /skep/v1/drain", async (request) => {
    const { Nodes, ...options } = readJson(request, DrainRequest);
    const origin = { id: newId(context.random), by: userOf(request) };
    return await writerFor(request, context).update((tx) => {
      const nodes = new Set(Nodes.map((reference) => findNode(tx.view, reference)));
      return { ID: beginDrain(tx, origin, [...nodes], options) };
    });
  });

  serve(app, "POST /skep/v1/nodes/:id/handover", async (request) => {
    const { Successor, Volumes } = readJson(request, HandoverRequest);
    const origin = { id: newId(context.random), by: userOf(request) };
    return await writerFor(request, context).update((tx) => {
      const node = findNode(tx.view, pathId(request));
      const successor = findNode(tx.view, Successor);
      return { ID: beginHandover(tx, origin, { node, successor, keys: Volumes }) };
    });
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
