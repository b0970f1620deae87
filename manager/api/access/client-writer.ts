/**
 * Writes on behalf of a client. Routes have no other way to change the state, so that no change
 * bypasses the limits of the client's role or the audit log.
 */
import type { FastifyRequest } from "fastify";

import type { OperationUser } from "../../../shared/docker-api/operation.js";
import { DEPLOYMENT_HEADER } from "../../../shared/model/release.js";
import type { ReservedPrefix } from "../../../shared/model/reserved-secrets.js";
import { checkDeploymentRuns } from "../../store/records/core/deployment-lease.js";
import type { StoreWriter } from "../../store/store-access.js";
import type { ApiContext } from "../api-context.js";
import { clientOf } from "./api-client.js";
import { checkWritesOf } from "./check-writes.js";

/**
 * @param ownSecrets the reserved secrets that the route manages, and therefore may change
 * @throws NotAManagerError
 */
export function writerFor(
  request: FastifyRequest,
  { features, host }: ApiContext,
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
        checkWritesOf(tx, user, features, ownSecrets);
        return value;
      }, options),
  };
}

/** The sender of a request, as an operation stores it. */
export function userOf(request: Pick<FastifyRequest, "headers">): OperationUser {
  const { address, name, role } = clientOf(request);
  return { User: name, Role: role, Address: address, Agent: request.headers["user-agent"] ?? "" };
}
