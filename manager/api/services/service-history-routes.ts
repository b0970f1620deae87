/**
 * `/skep/v1/services/…`: revision history, and rollback to any stored revision. Docker can only go
 * back one step.
 */
import type { FastifyInstance } from "fastify";

import { planServiceCredential } from "../../orchestration/orchestrator/core/updater/service-credential.js";
import { writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { findService } from "../core/find-object.js";
import { idempotent, pathId } from "../request-input.js";
import { showHistory } from "./core/show-history.js";
import { readServiceRollback } from "./service-request.js";

export function serveServiceHistory(app: FastifyInstance, context: ApiContext): void {
  app.get(
    "/skep/v1/services/:id/history",
    async (request) =>
      await readCommitted(context, (view) => showHistory(view, findService(view, pathId(request)))),
  );

  app.post("/skep/v1/services/:id/rollback", async (request, reply) => {
    const store = writerFor(request, context);
    const changeOf = readServiceRollback(request);
    await store.update(
      (tx) => {
        const service = findService(tx.view, pathId(request));
        tx.apply(changeOf(tx.view, tx.atMs));
        for (const kept of planServiceCredential(tx.view, service.id, "current")) tx.apply(kept);
      },
      idempotent(request, "rollback-service", () => undefined),
    );
    return await reply.send({ Warnings: null });
  });
}
