/** `/swarm`: initializes, joins, leaves, unlocks, inspects and updates the cluster. */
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
import { clientOf } from "../access/api-client.js";
import { readCommitted } from "../api-context.js";
import { queryBoolean, queryFlag, queryVersion, readJson } from "../request-input.js";
import { type Route, route } from "../route.js";
import { checkInit, checkJoin } from "./core/check-swarm.js";
import { showSwarm } from "./core/show-cluster.js";
import { applyOptions, noSwarm, requireCluster, updateSwarm } from "./update-swarm.js";

/** Clients that may not add nodes get this text in place of a token, and `docker swarm join-token` shows it. */
const HIDDEN = "needs-the-role-admin";
const NO_TOKENS = { Worker: HIDDEN, Manager: HIDDEN };

export const swarmRoutes: readonly Route[] = [
  route("GET /swarm", {
    // The answer has the join tokens only if an administrator asks.
    role: "viewer",
    handle: async (request, context) =>
      await readCommitted(context, (view) => {
        const cluster = requireCluster(view.cluster());
        const shown = showSwarm(cluster, context.host.manager().issuer.tlsInfo(cluster));
        return clientOf(request).role === "admin" ? shown : { ...shown, JoinTokens: NO_TOKENS };
      }),
  }),

  route("POST /swarm/init", {
    role: "admin",
    audit: "request",
    body: SwarmInitRequest,
    handle: async (request, context) => {
      const sent = readJson(request);
      checkInit(sent);
      const isForced =
        sent.ForceNewCluster === true && context.host.swarm.status().state !== "inactive";
      const nodeId = await asDaemonErrors(() => context.host.swarm.init(sent));
      if (isForced) await applyOptions(request, context, { sent, nodeId });
      return nodeId;
    },
  }),

  route("POST /swarm/join", {
    role: "admin",
    audit: "request",
    body: SwarmJoinRequest,
    handle: async (request, context) => {
      const sent = readJson(request);
      checkJoin(sent);
      await asDaemonErrors(() => context.host.swarm.join(sent));
    },
  }),

  route("POST /swarm/leave", {
    role: "admin",
    handle: async (request, context) => {
      if (context.host.swarm.status().state === "inactive") throw noSwarm();
      await asDaemonErrors(() => context.host.swarm.leave({ forced: queryFlag(request, "force") }));
    },
  }),

  route("POST /swarm/update", {
    role: "admin",
    isRepeatable: true,
    body: SwarmSpec,
    handle: async (request, context) => {
      await updateSwarm(request, context, {
        sent: readJson(request),
        expectedVersion: queryVersion(request, "swarm"),
        rotated: {
          worker: queryBoolean(request, "rotateWorkerToken"),
          manager: queryBoolean(request, "rotateManagerToken"),
          unlockKey: queryBoolean(request, "rotateManagerUnlockKey"),
        },
      });
    },
  }),

  // Without autolock the key is empty, as in Docker.
  route("GET /swarm/unlockkey", {
    role: "admin",
    handle: async (request, context, reply) => {
      const manager = context.host.manager();
      // A client that asks again knows afterwards that its first key has taken effect here.
      await manager.followUnlockKey();
      const cluster = await readCommitted(context, (view) => requireCluster(view.cluster()));
      const { unlockKey = "", unlockKeyUnseen } = cluster;
      if (unlockKeyUnseen === true && request.method === "GET")
        reply.raw.once("finish", () => manager.confirmUnlockKey(unlockKey));
      return { UnlockKey: unlockKey };
    },
  }),

  route("POST /swarm/unlock", {
    role: "admin",
    audit: "request",
    body: SwarmUnlockRequest,
    handle: async (request, context) => {
      const { UnlockKey: unlockKey = "" } = readJson(request);
      const { state } = context.host.swarm.status();
      if (state === "inactive") throw noSwarm();
      if (state !== "locked") throw new SwarmNotLockedError("swarm is not locked");
      await asDaemonErrors(() => context.host.swarm.unlock(unlockKey));
    },
  }),
];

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
