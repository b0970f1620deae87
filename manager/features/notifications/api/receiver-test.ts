/** The steps of a request that tests a receiver, such as a webhook. */
import type { FastifyRequest } from "fastify";

import type { WebhookResult } from "../../../../shared/docker-api/webhook.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import { auditedClient } from "../../../api/access/api-client.js";
import type { ApiContext } from "../../../api/api-context.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Outcome } from "../core/delivery.js";

/** Writes the audit entry. A follower fails at this write, and forwards the request to the leader. */
export function beginTest<Receiver extends StoredRecord>(
  request: FastifyRequest,
  { host }: ApiContext,
  find: (view: StoreView) => Receiver,
): Promise<Receiver> {
  return host.manager().writer.update((tx) => {
    const found = find(tx.view);
    const object = { objectType: found.kind, objectId: found.uid, objectName: found.key };
    const done = { action: "test", fields: "", outcome: "done", attempts: 1 } as const;
    tx.record({ ...auditedClient(request), ...object, ...done });
    return found;
  });
}

/** A test makes one attempt, so it is never `retrying`. */
export function resultOfTest({ kind, message }: Outcome, wallMs: number): WebhookResult {
  return {
    At: formatTime(wallMs),
    State: kind === "delivered" ? kind : "failed",
    Message: message,
  };
}
