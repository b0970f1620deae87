/** Lists, follows and cancels operations. Every manager answers the reads from its own copy of the state. */
import { createHash } from "node:crypto";

import { SECOND_MS } from "../../../shared/core/time.js";
import type { FollowedOperation, Operation } from "../../../shared/docker-api/operation.js";
import { BACKUP_SECRETS } from "../../../shared/model/reserved-secrets.js";
import { requestCancellation } from "../../leader/operations/operation-records.js";
import type { Transaction } from "../../store/store-access.js";
import { clientOf } from "../access/api-client.js";
import { writerFor } from "../access/client-writer.js";
import { requireRole } from "../access/core/api-client.js";
import { readCommitted } from "../api-context.js";
import type { FeatureRules } from "../feature-rules.js";
import { idempotent, pathId, queryFlag, queryText } from "../request-input.js";
import { type RequestWithId, type Route, route } from "../route.js";
import { listOperations, resolveOperation, roleToCancel } from "./list-operations.js";

/** A long poll is short, because only the next request shows that this manager has lost the others. */
const LONG_POLL_MS = 2 * SECOND_MS;
/** The changes of this period share one answer. */
const CHECK_PERIOD_MS = 50;

export const operationRoutes: readonly Route[] = [
  route("GET /skep/v1/operations", {
    summary: "The operations, newest first: `?all=1&subject=NAME`",
    role: "viewer",
    handle: async (request, context) => {
      const subject = queryText(request, "subject");
      const operations = await readCommitted(context, (view) =>
        listOperations(view, context.features),
      );
      return operations
        .filter(({ State }) => State === "running" || queryFlag(request, "all"))
        .filter(({ Subject }) => subject === undefined || Subject === subject)
        .map(({ Log: _log, ...summary }) => summary);
    },
  }),

  route("GET /skep/v1/operations/:id", {
    summary: "One operation; `?after=VERSION` waits up to 2 s for a change",
    role: "viewer",
    handle: async (request, context, reply) => {
      const { clock, features, host } = context;
      const known = queryText(request, "after");
      const deadlineMs = clock.nowMs() + LONG_POLL_MS;
      let shown = await readCommitted(context, (view) =>
        withVersion(resolveOperation(view, pathId(request), features)),
      );
      let checkedSequence: number | undefined;
      while (shown.Version === known && clock.nowMs() < deadlineMs && !reply.raw.destroyed) {
        await clock.sleep(CHECK_PERIOD_MS, new AbortController().signal);
        const view = host.manager().store.committed;
        if (view.sequence !== checkedSequence)
          shown = withVersion(resolveOperation(view, shown.ID, features));
        checkedSequence = view.sequence;
      }
      return shown;
    },
  }),

  route("POST /skep/v1/operations/:id/cancel", {
    summary: "[Stop an operation](../reference/operations.md#stop-an-operation)",
    // Most kinds of operation need an administrator: `cancel` checks that.
    role: "operator",
    isRepeatable: true,
    handle: async (request, context) => {
      await writerFor(request, context, BACKUP_SECRETS).update(
        (tx) => cancel(tx, request, context.features),
        idempotent(request, "cancel-operation", () => undefined),
      );
    },
  }),
];

function withVersion(operation: Operation): FollowedOperation {
  const version = createHash("sha256").update(JSON.stringify(operation)).digest("hex");
  return { ...operation, Version: version };
}

/** An operation that has ended stays as it is. */
function cancel(tx: Transaction, request: RequestWithId, features: readonly FeatureRules[]): void {
  const operation = resolveOperation(tx.view, pathId(request), features);
  const role = roleToCancel(operation, features);
  requireRole(clientOf(request), role, `cancelling a ${operation.Kind}`);
  const owner = features
    .map(({ ownOperations }) => ownOperations)
    .find((own) => own?.findRunning(tx.view, operation.ID) !== undefined);
  if (owner === undefined) requestCancellation(tx, operation.ID);
  else owner.cancel(tx, operation.ID);
}
