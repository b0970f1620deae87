/** `/skep/v1/swarm/restore…`: makes this host the only manager of a cluster from a file or from a repository. */
import type { Readable } from "node:stream";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { BACKUP_TYPE } from "../../../shared/docker-api/raft-report.js";
import {
  RepositoryRestoreRequest,
  type RestoredSwarm,
  type RestorePlan,
} from "../../../shared/docker-api/swarm-restore.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../shared/errors/malformed-request.js";
import { nodeHostname } from "../../../shared/model/node.js";
import { STORE_HOST } from "../../../shared/model/stored-image.js";
import type { RepositoryRestore } from "../../backups/repository-restore.js";
import type { ApiContext } from "../api-context.js";
import type { RestoreSteps } from "../api-host.js";
import { queryText, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";
import { showSnapshot } from "../volumes/core/show-operations.js";

export function serveRestore(app: FastifyInstance, context: ApiContext): void {
  app.addContentTypeParser(BACKUP_TYPE, (_request, payload, done) => {
    done(null, payload);
  });
  serve(
    app,
    "POST /skep/v1/swarm/restore",
    async (request) => await restore(request, context, uploadedBackup(request)),
  );

  serve(
    app,
    "POST /skep/v1/swarm/restore/plan",
    async (request) => await planRestore(context, uploadedBackup(request)),
  );

  // The restore goes on if the client disconnects, because images can take longer than a connection lasts.
  serve(app, "POST /skep/v1/swarm/restore/repository", async (request) => {
    await using source = await openSource(context, readJson(request, RepositoryRestoreRequest));
    const restored = await restore(request, context, source.state(), source);
    return { ...restored, Backup: showSnapshot(source.snapshot) };
  });

  serve(app, "POST /skep/v1/swarm/restore/repository/plan", async (request) => {
    await using source = await openSource(context, readJson(request, RepositoryRestoreRequest));
    const { Hosts } = await planRestore(context, source.state());
    const Backup = showSnapshot(source.snapshot);
    return { Time: Backup.Time, Hosts, Backup };
  });

  serve(app, "POST /skep/v1/swarm/restore/list", async (request) => {
    await using source = await openSource(context, readJson(request, RepositoryRestoreRequest));
    return (await source.list()).map(showSnapshot);
  });
}

function uploadedBackup({ body, headers }: FastifyRequest): Readable {
  if (headers["content-type"] === BACKUP_TYPE) return body as Readable;
  throw new MalformedRequestError(`invalid Content-Type: a backup must be sent as ${BACKUP_TYPE}`);
}

async function planRestore(
  context: ApiContext,
  state: AsyncIterable<Uint8Array>,
): Promise<RestorePlan> {
  const { readBackup } = await import("../../consensus/force-new-cluster.js");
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
    .filter(({ id }) => !manager.images.holds(id))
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
  const { acceptRepository } = await import("../../backups/repository-request.js");
  const { RepositoryRestore } = await import("../../backups/repository-restore.js");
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
