/** `POST /skep/v1/services/{id}/promote` and `…/abort`: end the hold of an update at its canaries. */
import { planServiceCredential } from "../../orchestration/orchestrator/core/updater/service-credential.js";
import { writerFor } from "../access/client-writer.js";
import type { ApiContext } from "../api-context.js";
import { findService } from "../lookup/core/find-object.js";
import { idempotent, pathId, queryText, queryVersion, userAgentOf } from "../request-input.js";
import { type RequestWithId, type Route, route } from "../route.js";
import { checkHolds, planPromotion } from "./core/canary-changes.js";
import { planServiceRollback } from "./core/service-changes.js";

export const canaryRoutes: readonly Route[] = [
  route("POST /skep/v1/services/:id/promote", {
    summary: "End the hold at canaries and go on; `?version=V` is optional",
    role: "operator",
    isRepeatable: true,
    handle: (request, context) => endHold(request, context, "promote"),
  }),

  route("POST /skep/v1/services/:id/abort", {
    summary: "End the hold at canaries and roll back; `?version=V` is optional",
    role: "operator",
    isRepeatable: true,
    handle: (request, context) => endHold(request, context, "abort"),
  }),
];

async function endHold(
  request: RequestWithId,
  context: ApiContext,
  verb: "promote" | "abort",
): Promise<void> {
  // With a version, a client cannot promote canaries that have replaced those that it has seen.
  const seen = queryText(request, "version") ? queryVersion(request, "service") : undefined;
  await writerFor(request, context).update(
    (tx) => {
      const { atMs, view } = tx;
      const service = findService(view, pathId(request));
      const expectedVersion = seen ?? service.version;
      if (verb === "promote") return tx.apply(planPromotion(service, expectedVersion, atMs));
      checkHolds(service);
      const by = userAgentOf(request);
      tx.apply(planServiceRollback(view, service, { expectedVersion, atMs, by }));
      for (const change of planServiceCredential(view, service.id, "previous")) tx.apply(change);
    },
    idempotent(request, `${verb}-service`, () => undefined),
  );
}
