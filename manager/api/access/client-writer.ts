/**
 * Writes on behalf of a client. Routes have no other way to change the state, so that no change
 * bypasses the limits of the client's role or the audit log.
 */
import type { FastifyRequest } from "fastify";

import type { OperationUser } from "../../../shared/docker-api/operation.js";
import { DEPLOYMENT_HEADER } from "../../../shared/model/release.js";
import { checkNotReserved, type ReservedPrefix } from "../../../shared/model/reserved-secrets.js";
import { checkDeploymentRuns } from "../../releases/deployments.js";
import type { StoreWriter, Transaction } from "../../store/store-access.js";
import type { ApiContext } from "../api-context.js";
import { checkDnsSecret } from "../routes/check-dns-challenges.js";
import { checkRouterObjects } from "../routes/check-routes.js";
import { clientOf } from "./api-client.js";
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
  const user = userOf(request);
  const deployment = request.headers[DEPLOYMENT_HEADER];
  return {
    update: (write, options) =>
      writer.update((tx) => {
        if (typeof deployment === "string") checkDeploymentRuns(tx.view, deployment);
        const value = write(tx);
        checkWritesOf(tx, user, ownSecrets);
        return value;
      }, options),
  };
}

/** The sender of a request, as an operation stores it. */
export function userOf(request: Pick<FastifyRequest, "headers">): OperationUser {
  const { address, name, role } = clientOf(request);
  return { User: name, Role: role, Address: address, Agent: request.headers["user-agent"] ?? "" };
}

/**
 * Applies the limits of the user's role to the changes so far, and adds their audit entries.
 * Call it once in a transaction.
 * @throws PermissionDeniedError, InvalidArgumentError
 */
export function checkWritesOf(
  tx: Transaction,
  by: OperationUser,
  ownSecrets?: ReservedPrefix,
): void {
  const client = { user: by.User, role: by.Role, address: by.Address, agent: by.Agent };
  const { changes, view } = tx;
  for (const { after, before, type } of changes)
    if (type === "secret")
      for (const secret of [before, after]) checkNotReserved(secret?.spec.Name, ownSecrets);
  checkRouterObjects(view, changes, tx.atMs);
  checkDnsSecret(view, changes, client.role);
  checkServiceChanges(view, changes, client);
  for (const change of describeChanges(view, changes))
    tx.record({ ...client, ...change, outcome: "done", attempts: 1 });
}
