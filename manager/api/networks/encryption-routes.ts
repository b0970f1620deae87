/** Shows and switches the encryption of a network. An extension to Docker's API. */
import { NetworkEncryptionRequest } from "../../../shared/docker-api/network.js";
import { planSwitchStart, showEncryption } from "../../networks/encryption/core/plan-switch.js";
import { applyWithKeys } from "../../networks/keys/new-keys.js";
import { clientOf } from "../access/api-client.js";
import { writerFor } from "../access/client-writer.js";
import { requireRole } from "../access/core/api-client.js";
import { readCommitted } from "../api-context.js";
import { findNetwork } from "../lookup/core/find-object.js";
import { idempotent, pathId, readJson } from "../request-input.js";
import { type Route, route } from "../route.js";

export const encryptionRoutes: readonly Route[] = [
  route("GET /skep/v1/networks/:id/encryption", {
    summary:
      "The state of [a switch of the encryption](../reference/network-details.md#existing-networks)",
    role: "viewer",
    handle: (request, context) =>
      readCommitted(context, (view) => showEncryption(view, findNetwork(view, pathId(request)))),
  }),

  route("POST /skep/v1/networks/:id/encryption", {
    summary:
      '[Switch the encryption](../reference/network-details.md#existing-networks); body `{"Encrypted": true}`',
    // Only an administrator may switch it off: the handler checks that.
    role: "operator",
    isRepeatable: true,
    body: NetworkEncryptionRequest,
    handle: async (request, context) => {
      const to = readJson(request).Encrypted ? "on" : "off";
      if (to === "off") requireRole(clientOf(request), "admin", "switching encryption off");
      await writerFor(request, context).update(
        (tx) => {
          const change = planSwitchStart(tx.view, findNetwork(tx.view, pathId(request)), to);
          if (change !== undefined) applyWithKeys(tx, change, context.random);
        },
        idempotent(request, "update-network", () => undefined),
      );
    },
  }),
];
