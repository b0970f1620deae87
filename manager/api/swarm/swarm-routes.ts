/** `/swarm`: initializes, joins, leaves, unlocks, inspects and updates the cluster. */
import type { FastifyInstance } from "fastify";

import {
  SwarmInitRequest,
  SwarmJoinRequest,
  SwarmSpec,
  SwarmUnlockRequest,
} from "../../../shared/docker-api/swarm-spec.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import {
  MalformedRequestError,
  SwarmNotLockedError,
} from "../../../shared/errors/malformed-request.js";
import { checkInit, checkJoin } from "../../swarm/core/check-swarm.js";
import { showSwarm } from "../../swarm/core/show-cluster.js";
import { clientOf } from "../access/api-client.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { queryBoolean, queryFlag, queryVersion, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";
import { applyOptions, noSwarm, requireCluster, updateSwarm } from "./update-swarm.js";

/** Clients that may not add nodes get this text in place of a token, and `docker swarm join-token` shows it. */
const HIDDEN = "needs-the-role-admin";
const NO_TOKENS = { Worker: HIDDEN, Manager: HIDDEN };

export function serveSwarm(app: FastifyInstance, context: ApiContext): void {
  const { host } = context;

  serve(
    app,
    "GET /swarm",
    async (request) =>
      await readCommitted(context, (view) => {
        const cluster = requireCluster(view.cluster());
        const shown = showSwarm(cluster, host.manager().issuer.tlsInfo(cluster));
        return clientOf(request).role === "admin" ? shown : { ...shown, JoinTokens: NO_TOKENS };
      }),
  );

  serve(app, "POST /swarm/init", async (request) => {
    const sent = readJson(request, SwarmInitRequest);
    checkInit(sent);
    const isForced = sent.ForceNewCluster === true && host.swarm.status().state !== "inactive";
    const nodeId = await asDaemonErrors(() => host.swarm.init(sent));
    if (isForced) await applyOptions(request, context, { sent, nodeId });
    return nodeId;
  });

  serve(app, "POST /swarm/join", async (request) => {
    const sent = readJson(request, SwarmJoinRequest);
    checkJoin(sent);
    await asDaemonErrors(() => host.swarm.join(sent));
  });

  serve(app, "POST /swarm/leave", async (request) => {
    if (host.swarm.status().state === "inactive") throw noSwarm();
    await asDaemonErrors(() => host.swarm.leave({ forced: queryFlag(request, "force") }));
  });

  serve(app, "POST /swarm/update", async (request) => {
    await updateSwarm(request, context, {
      sent: readJson(request, SwarmSpec),
      expectedVersion: queryVersion(request, "swarm"),
      rotated: {
        worker: queryBoolean(request, "rotateWorkerToken"),
        manager: queryBoolean(request, "rotateManagerToken"),
        unlockKey: queryBoolean(request, "rotateManagerUnlockKey"),
      },
    });
  });

  // Without autolock the key is empty, as in Docker.
  serve(app, "GET /swarm/unlockkey", async (request, reply) => {
    const manager = host.manager();
    // A client that asks again knows afterwards that its first key has taken effect here.
    await manager.followUnlockKey();
    const cluster = await readCommitted(context, (view) => requireCluster(view.cluster()));
    const { unlockKey = "", unlockKeyUnseen } = cluster;
    if (unlockKeyUnseen === true && request.method === "GET")
      reply.raw.once("finish", () => manager.confirmUnlockKey(unlockKey));
    return { UnlockKey: unlockKey };
  });

  serve(app, "POST /swarm/unlock", async (request) => {
    const { UnlockKey: unlockKey = "" } = readJson(request, SwarmUnlockRequest);
    const { state } = host.swarm.status();
    if (state === "inactive") throw noSwarm();
    if (state !== "locked") throw new SwarmNotLockedError("swarm is not locked");
    await asDaemonErrors(() => host.swarm.unlock(unlockKey));
  });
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
