/** `/swarm`: initializes, joins, leaves, unlocks, inspects and updates the cluster. */
import type { FastifyInstance, FastifyRequest } from "fastify";

import { mergeSwarmSpec } from "../../../shared/docker-api/defaults.js";
import {
  SwarmInitRequest,
  SwarmJoinRequest,
  SwarmSpec,
  SwarmUnlockRequest,
} from "../../../shared/docker-api/swarm-spec.js";
import { createUnlockKey } from "../../../shared/encryption/unlock-key.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  TryAgainError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import type { Cluster, JoinTokens } from "../../../shared/model/cluster.js";
import type { Random } from "../../../shared/ports/random.js";
import { newJoinTokens } from "../../ca/join-tokens.js";
import { clientOf } from "../access/api-client.js";
import { writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { MalformedRequestError, SwarmNotLockedError } from "../core/malformed-request.js";
import { idempotent, queryBoolean, queryFlag, queryVersion, readJson } from "../request-input.js";
import { checkInit, checkJoin, checkSwarmSpec } from "./core/check-swarm.js";
import { showSwarm } from "./core/show-cluster.js";

/** For clients who may not add nodes. `docker swarm join-token` shows it in place of a token. */
const HIDDEN = "needs-the-role-admin";
const NO_TOKENS = { Worker: HIDDEN, Manager: HIDDEN };

export function serveSwarm(app: FastifyInstance, context: ApiContext): void {
  const { host } = context;

  app.get(
    "/swarm",
    async (request) =>
      await readCommitted(context, (view) => {
        const cluster = requireCluster(view.cluster());
        const shown = showSwarm(cluster, host.manager().issuer.tlsInfo(cluster));
        return clientOf(request).role === "admin" ? shown : { ...shown, JoinTokens: NO_TOKENS };
      }),
  );

  app.post("/swarm/init", async (request, reply) => {
    const sent = readJson(request, SwarmInitRequest);
    checkInit(sent);
    const nodeId = await asDaemonErrors(() => host.swarm.init(sent));
    return await reply.type("application/json").send(JSON.stringify(nodeId));
  });

  app.post("/swarm/join", async (request, reply) => {
    const sent = readJson(request, SwarmJoinRequest);
    checkJoin(sent);
    await asDaemonErrors(() => host.swarm.join(sent));
    return await reply.code(200).send();
  });

  app.post("/swarm/leave", async (request, reply) => {
    if (host.swarm.status().state === "inactive") throw noSwarm();
    await asDaemonErrors(() => host.swarm.leave({ forced: queryFlag(request, "force") }));
    return await reply.code(200).send();
  });

  app.post("/swarm/update", async (request, reply) => {
    await updateSwarm(request, context);
    return await reply.code(200).send();
  });

  // Without autolock the key is empty, as in Docker.
  app.get(
    "/swarm/unlockkey",
    async () =>
      await readCommitted(context, (view) => ({
        UnlockKey: requireCluster(view.cluster()).unlockKey ?? "",
      })),
  );

  app.post("/swarm/unlock", async (request, reply) => {
    const { UnlockKey: unlockKey = "" } = readJson(request, SwarmUnlockRequest);
    const { state } = host.swarm.status();
    if (state === "inactive") throw noSwarm();
    if (state !== "locked") throw new SwarmNotLockedError("swarm is not locked");
    await asDaemonErrors(() => host.swarm.unlock(unlockKey));
    return await reply.code(200).send();
  });
}

async function updateSwarm(request: FastifyRequest, context: ApiContext): Promise<void> {
  const manager = context.host.manager();
  const sent = readJson(request, SwarmSpec);
  const expectedVersion = queryVersion(request, "swarm");
  const rotated = {
    worker: queryBoolean(request, "rotateWorkerToken"),
    manager: queryBoolean(request, "rotateManagerToken"),
  };
  const rotatesUnlockKey = queryBoolean(request, "rotateManagerUnlockKey");
  checkSwarmSpec({ ...sent, Name: sent.Name === "" ? undefined : sent.Name } as SwarmSpec);
  const plannedFor = requireCluster(manager.store.committed.cluster()).version;
  const { caConfig, ...roots } = await manager.issuer.planRootChange(sent.CAConfig ?? {});
  await writerFor(request, context).update(
    (tx) => {
      const cluster = requireCluster(tx.view.cluster());
      if (cluster.version !== plannedFor && cluster.version === expectedVersion)
        throw new TryAgainError("the swarm was changed at the same time; try again");
      const spec = mergeSwarmSpec(cluster.spec, { ...sent, CAConfig: caConfig });
      const isLocked = spec.EncryptionConfig.AutoLockManagers === true;
      if (rotatesUnlockKey && !isLocked) {
        throw new FailedPreconditionError("cannot rotate because autolock is not turned on");
      }
      const needsKey = isLocked && (rotatesUnlockKey || cluster.unlockKey === undefined);
      tx.apply({
        kind: "update-cluster",
        expectedVersion,
        spec,
        joinTokens: rotateTokens(cluster, rotated, context.random),
        ...roots,
        ...(needsKey && { unlockKey: createUnlockKey(context.random) }),
      });
    },
    idempotent(request, "update-swarm", () => undefined),
  );
  // A user may restart this manager as soon as the new key is shown.
  await manager.followUnlockKey();
}

function rotateTokens(
  { authority, joinTokens }: Cluster,
  rotated: { readonly [role in keyof JoinTokens]: boolean },
  random: Random,
): JoinTokens {
  const fresh = newJoinTokens(authority, random);
  return {
    worker: rotated.worker ? fresh.worker : joinTokens.worker,
    manager: rotated.manager ? fresh.manager : joinTokens.manager,
  };
}

function requireCluster(cluster: Cluster | undefined): Cluster {
  if (cluster === undefined) throw noSwarm();
  return cluster;
}

function noSwarm(): UnavailableError {
  return new UnavailableError("This node is not part of a swarm");
}

/**
 * Converts errors of the local host to Docker's: they have no gRPC prefix, and a step that the
 * host's current state does not allow is "unavailable".
 */
async function asDaemonErrors<T>(step: () => Promise<T>): Promise<T> {
  try {
    return await step();
  } catch (cause) {
    if (cause instanceof InvalidArgumentError) {
      throw new MalformedRequestError(cause.message, { cause });
    }
    if (!(cause instanceof FailedPreconditionError)) throw cause;
    throw new UnavailableError(cause.message, { cause });
  }
}
