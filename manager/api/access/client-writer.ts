/**
 * Writes on behalf of a client. Routes have no other way to change the state, so that no change
 * bypasses the limits of the client's role or the audit log.
 */
import type { FastifyRequest } from "fastify";

import { DEPLOYMENT_HEADER } from "../../../shared/model/release.js";
import { checkNotReserved, type ReservedPrefix } from "../../../shared/model/reserved-secrets.js";
import { checkDeploymentRuns } from "../../releases/deployments.js";
import type { StoreWriter } from "../../store/store-access.js";
import type { ApiContext } from "../api-context.js";
import { checkDnsSecret } from "../routes/check-dns-challenges.js";
import { checkRouterObjects } from "../routes/check-routes.js";
import { auditedClient, clientOf } from "./api-client.js";
import { checkServiceChanges } from "./check-service-changes.js";
import { describeChanges } from "./core/describe-changes.js";

/**
 * @param ownSecrets the reserved secrets that the route manages, and therefore may change
 * @throws NotAManagerError
 */
export function writerFor(
  request: FastifyRequest,
  { host }: ApiContext,
  ownSecrets?: ReservedPrefix,
): StoreWriter {
  const { writer } = host.manager();
  const client = clientOf(request);
  const deployment = request.headers[DEPLOYMENT_HEADER];
  return {
    update: (write, options) =>
      writer.update((tx) => {
        if (typeof deployment === "string") checkDeploymentRuns(tx.view, deployment);
        const value = write(tx);
        const { changes, view } = tx;
        for (const { after, before, type } of changes)
          if (type === "secret")
            for (const secret of [before, after]) checkNotReserved(secret?.spec.Name, ownSecrets);
        checkRouterObjects(view, changes, tx.atMs);
        checkDnsSecret(view, changes, client.role);
        checkServiceChanges(view, changes, client);
        for (const change of describeChanges(view, changes))
          tx.record({ ...auditedClient(request), ...change, outcome: "done", attempts: 1 });
        return value;
      }, options),
  };
}
