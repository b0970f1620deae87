/** Shows and switches the encryption of a network. An extension to Docker's API. */
import type { FastifyInstance } from "fastify";

import { NetworkEncryptionRequest } from "../../../shared/docker-api/network.js";
import { requireRole } from "../../access/core/api-client.js";
import { findNetwork } from "../../lookup/core/find-object.js";
import { planSwitchStart, showEncryption } from "../../networks/encryption/core/plan-switch.js";
import { applyWithKeys } from "../../networks/keys/new-keys.js";
import { clientOf } from "../access/api-client.js";
import { writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { idempotent, pathId, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";

export function serveNetworkEncryption(app: FastifyInstance, context: ApiContext): void {
  serve(app, "GET /skep/v1/networks/:id/encryption", (request) =>
    readCommitted(context, (view) => showEncryption(view, findNetwork(view, pathId(request)))),
  );

  serve(app, "POST /skep/v1/networks/:id/encryption", async (request) => {
    const to = readJson(request, NetworkEncryptionRequest).Encrypted ? "on" : "off";
    if (to === "off") requireRole(clientOf(request), "admin", "switching encryption off");
    await writerFor(request, context).update(
      (tx) => {
        const change = planSwitchStart(tx.view, findNetwork(tx.view, pathId(request)), to);
        if (change !== undefined) applyWithKeys(tx, change, context.random);
      },
      idempotent(request, "update-network", () => undefined),
    );
  });
}
