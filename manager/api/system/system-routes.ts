/** `/_ping`, `/version`, `/info`: the requests that clients make first. Every host serves them. */
import { NotAManagerError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import { nodeHostname, nodeRole } from "../../../shared/model/node.js";
import type { ApiContext } from "../api-context.js";
import type { ApiHost, ApiManager } from "../api-host.js";
import { getFromEngine, PING_TIMEOUT_MS } from "../engine/request-engine.js";
import { type Route, route, type RouteReply } from "../route.js";
import { showCluster } from "../swarm/core/show-cluster.js";
import { ignoredLabels } from "./core/ignored-labels.js";
import { showSwarmInfo, type SwarmState } from "./core/show-swarm-info.js";
import { showVersion } from "./core/show-version.js";
import { hostInfo, VERSION_INFO } from "./host-info.js";

const UNSEEN_KEY =
  'Managers open without the new unlock key until it has been shown: run "swarm unlock-key".';

export const systemRoutes: readonly Route[] = [
  route("GET /_ping", {
    role: "viewer",
    handle: async (request, context, reply) => {
      await setPingHeaders(reply, context);
      return Buffer.from(request.method === "HEAD" ? "" : "OK");
    },
  }),

  route("GET /version", {
    role: "viewer",
    handle: async (_request, context) =>
      showVersion(VERSION_INFO, await getFromEngine(context.engine, "/version")),
  }),

  route("GET /info", {
    role: "viewer",
    handle: async (_request, context) => {
      const info =
        (await getFromEngine(context.engine, "/info")) ?? hostInfo(context.host.hostname);
      const swarm = showSwarmInfo(swarmState(context));
      const warnings = [...listOf(info["Warnings"]), ...(swarm.Warnings ?? [])];
      return {
        ...info,
        ...(context.host.genericResources && {
          GenericResources: [...context.host.genericResources],
        }),
        Swarm: swarm,
        Warnings: warnings.length === 0 ? null : warnings,
      };
    },
  }),
];

async function setPingHeaders(reply: RouteReply, { host, engine }: ApiContext): Promise<void> {
  const { state, role } = host.swarm.status();
  reply.headers({
    "content-type": "text/plain; charset=utf-8",
    "cache-control": "no-cache, no-store, must-revalidate",
    pragma: "no-cache",
    swarm: state === "active" ? `${state}/${role}` : state,
  });
  try {
    const { builderVersion } = await engine.versions(PING_TIMEOUT_MS);
    if (builderVersion !== undefined) reply.headers({ "builder-version": builderVersion });
  } catch (cause) {
    // Without an engine there is no builder, and the header is omitted.
    if (!(cause instanceof UnavailableError)) throw cause;
  }
}

/** Reads the local state without a quorum, because `/info` must work without one. */
function swarmState({ features, host }: ApiContext): SwarmState {
  const status = host.swarm.status();
  if (status.state !== "active" || status.role !== "manager") return { status };
  const manager = runningManager(host);
  if (manager === undefined) return { status: { ...status, role: "worker" } };
  const view = manager.store.committed;
  const cluster = view.cluster();
  const nodes = view.nodes();
  const problems = cluster?.unlockKeyUnseen === true ? [UNSEEN_KEY] : [];
  for (const node of nodes) {
    const reason = manager.whyNotReplacing(node);
    if (reason !== undefined) problems.push(`${nodeHostname(node)} ${reason}`);
  }
  return {
    status,
    nodes: nodes.length,
    managers: nodes.filter((node) => nodeRole(node) === "manager").length,
    problems: [
      ...problems,
      ...ignoredLabels(view),
      ...features.flatMap((feature) => feature.clusterWarnings?.(view) ?? []),
    ],
    ...(cluster && { cluster: showCluster(cluster, manager.issuer.tlsInfo(cluster)) }),
  };
}

/** A host has a manager's certificate before its manager starts, and after it has stopped. */
function runningManager(host: ApiHost): ApiManager | undefined {
  try {
    return host.manager();
  } catch (error) {
    if (error instanceof NotAManagerError) return undefined;
    throw error;
  }
}

function listOf(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.map(String) : [];
}
