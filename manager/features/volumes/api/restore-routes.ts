/** `/skep/v1/swarm/restore…`: makes this host the only manager of a cluster from a file or from a repository. */
import type { Readable } from "node:stream";

import type { FastifyRequest } from "fastify";

import { BACKUP_TYPE } from "../../../../shared/docker-api/raft-report.js";
import {
  RepositoryRestoreRequest,
  type RestoredSwarm,
  type RestorePlan,
} from "../../../../shared/docker-api/swarm-restore.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import { STORE_HOST } from "../../../../shared/model/stored-image.js";
import type { ApiContext } from "../../../api/api-context.js";
import type { RestoreSteps } from "../../../api/api-host.js";
import { queryText, readJson } from "../../../api/request-input.js";
import { type Route, route } from "../../../api/route.js";
import { IMAGE_STORE } from "../../images/memory.js";
import type { RepositoryRestore } from "../backups/repository-restore.js";
import { showSnapshot } from "./core/show-operations.js";

export const restoreRoutes: readonly Route[] = [
  route("POST /skep/v1/swarm/restore", {
    summary: "Restore a backup of the state: `?listenAddr=…&advertiseAddr=…`",
    role: "admin",
    audit: "request",
    upload: BACKUP_TYPE,
    handle: async (request, context) => await restore(request, context, uploadedBackup(request)),
  }),

  route("POST /skep/v1/swarm/restore/plan", {
    summary: "The time and the hosts of a backup; it changes nothing",
    role: "admin",
    audit: "request",
    upload: BACKUP_TYPE,
    handle: async (request, context) => await planRestore(context, uploadedBackup(request)),
  }),

  // The restore goes on if the client disconnects, because images can take longer than a connection lasts.
  route("POST /skep/v1/swarm/restore/repository", {
    summary:
      "Restore the state [from a repository](../guides/disaster.md), whose credentials are in the body: `?listenAddr=…&advertiseAddr=…`",
    role: "admin",
    audit: "request",
    body: RepositoryRestoreRequest,
    handle: async (request, context) => {
      await using source = await openSource(context, readJson(request));
      const restored = await restore(request, context, source.state(), source);
      return { ...restored, Backup: showSnapshot(source.snapshot) };
    },
  }),

  route("POST /skep/v1/swarm/restore/repository/plan", {
    summary: "The time and the hosts of a backup in a repository; it changes nothing",
    role: "admin",
    audit: "request",
    body: RepositoryRestoreRequest,
    handle: async (request, context) => {
      await using source = await openSource(context, readJson(request));
      const { Hosts } = await planRestore(context, source.state());
      const Backup = showSnapshot(source.snapshot);
      return { Time: Backup.Time, Hosts, Backup };
    },
  }),

  route("POST /skep/v1/swarm/restore/list", {
    summary: "The backups of the state in a repository, whose credentials are in the body",
    role: "admin",
    audit: "request",
    body: RepositoryRestoreRequest,
    handle: async (request, context) => {
      await using source = await openSource(context, readJson(request));
      return (await source.list()).map(showSnapshot);
    },
  }),
];

function uploadedBackup({ body, headers }: FastifyRequest): Readable {
  if (headers["content-type"] === BACKUP_TYPE) return body as Readable;
  throw new MalformedRequestError(`invalid Content-Type: a backup must be sent as ${BACKUP_TYPE}`);
}

async function planRestore(
  context: ApiContext,
  state: AsyncIterable<Uint8Array>,
): Promise<RestorePlan> {
  const { readBackup } = await import("../../../consensus/force-new-cluster.js");
  const view = (await readBackup(state, context)).committed;
  const lastChangeMs = [...view.nodes(), ...view.services(), ...view.tasks()].reduce(
    (latestMs, { updatedAtMs }) => Math.max(latestMs, updatedAtMs),
    0,
  );
  const Hosts = [...new Set(view.nodes().map(nodeHostname))].sort();
  return { Time: new Date(lastChangeMs).toISOString(), Hosts };
}

async function restore(
  request: FastifyRequest,
  { host, logger }: ApiContext,
  state: AsyncIterable<Uint8Array>,
  steps?: RestoreSteps,
): Promise<RestoredSwarm> {
  const ListenAddr = queryText(request, "listenAddr");
  const AdvertiseAddr = queryText(request, "advertiseAddr");
  const addresses = {
    ...(ListenAddr !== undefined && { ListenAddr }),
    ...(AdvertiseAddr !== undefined && { AdvertiseAddr }),
  };
  const NodeID = await host.swarm.restore(state, addresses, steps).catch((error: unknown) => {
    logger.warn({ error }, "the cluster was not restored");
    const isDaemonError =
      error instanceof FailedPreconditionError || error instanceof InvalidArgumentError;
    throw isDaemonError ? new MalformedRequestError(error.message, { cause: error }) : error;
  });
  const manager = host.manager();
  const MissingImages = manager.store.committed
    .images()
    .filter(({ id }) => !manager.memory.get(IMAGE_STORE).holds(id))
    .map(({ id, names: [name] }) => (name === undefined ? id : `${STORE_HOST}/${name}`));
  return { NodeID, MissingImages };
}

/**
 * The imports are late, because a host outside a cluster does not load the code of backups.
 * @throws InvalidArgumentError
 */
async function openSource(
  context: ApiContext,
  sent: RepositoryRestoreRequest,
): Promise<RepositoryRestore> {
  const { acceptRepository } = await import("../backups/repository-request.js");
  const { RepositoryRestore } = await import("../backups/repository-restore.js");
  const untilMs = sent.Until === undefined ? undefined : Date.parse(sent.Until);
  if (Number.isNaN(untilMs)) throw new InvalidArgumentError("Until must be a time");
  return new RepositoryRestore(context, {
    repository: acceptRepository(undefined, sent, context.random),
    passphrase: sent.Passphrase,
    image: sent.Image || undefined,
    snapshotId: sent.Snapshot,
    untilMs,
    skipsImages: sent.SkipImages,
  });
}
