/**
 * `/skep/v1/backups…` and `/skep/v1/backup-repository`. A request stores its operation in the volume's
 * record, and the leader carries it out; clients follow it in the list.
 */
import type { FastifyInstance, FastifyRequest } from "fastify";

import { type BegunOperation, RepositoryRequest } from "../../../shared/docker-api/backups.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../shared/errors/cluster-error.js";
import {
  type BackupOperation,
  type BackupRequest,
  CLUSTER_BACKUP,
  isVolumeName,
} from "../../../shared/model/backup.js";
import { newId } from "../../../shared/model/ids.js";
import { checkRestoreNode } from "../../backups/core/choose-node.js";
import { NO_REPOSITORY, policyOf, repositorySettings } from "../../backups/core/policies.js";
import { recordOf, withEnd, withRun } from "../../backups/core/records.js";
import { putRecord } from "../../backups/operation.js";
import { BACKUP_SECRETS, putRepository, removeRepository } from "../../backups/repository.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import { clientOf } from "../access/api-client.js";
import { checkBackupTasks } from "../access/check-tasks.js";
import { writerFor } from "../access/client-writer.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import { findNode } from "../core/find-object.js";
import { MalformedRequestError } from "../core/malformed-request.js";
import { idempotent, pathId, queryText, readJson } from "../request-input.js";
import { serve } from "../route-handler.js";
import { showBackups } from "./core/show-backups.js";
import { acceptRepository } from "./repository-request.js";

type Choice = Pick<BackupRequest, "isByOperator" | "nodeId" | "snapshotId" | "untilMs">;

export function serveBackups(app: FastifyInstance, context: ApiContext): void {
  serve(
    app,
    "GET /skep/v1/backups",
    async () => await readCommitted(context, (view) => showBackups(view, context.clock.wallMs())),
  );

  serve(app, "POST /skep/v1/backup-repository", async (request) => {
    const sent = readJson(request, RepositoryRequest);
    return await begin(request, context, CLUSTER_BACKUP, "set-up", (tx) => {
      putRepository(tx, context.random, "next", acceptRepository(tx.view, sent, context.random));
      return {};
    });
  });

  serve(app, "POST /skep/v1/backup-repository/refresh", async (request) => {
    return await begin(request, context, CLUSTER_BACKUP, "list", () => ({}));
  });

  for (const operation of ["backup", "restore", "verify"] as const) {
    serve(
      app,
      `POST /skep/v1/backups/:id/${operation === "backup" ? "run" : operation}`,
      async (request) => {
        const volume = pathId(request);
        return await begin(request, context, volume, operation, ({ view }) => {
          checkOperation(view, volume, operation);
          checkBackupTasks(view, volume, operation, clientOf(request));
          if (operation !== "backup") return readChoice(request, view, volume);
          return clientOf(request).role === "admin" ? {} : { isByOperator: true };
        });
      },
    );
  }

  serve(app, "POST /skep/v1/backups/:id/cancel", async (request) => {
    const cancel = (tx: Transaction): void => {
      const record = recordOf(tx.view, pathId(request));
      if (record.run === undefined)
        throw new FailedPreconditionError(`no operation on ${record.id} is running`);
      const message = "it was cancelled";
      putRecord(tx, withEnd(record, { endedAtMs: tx.atMs, result: "failed", message }));
    };
    await writerFor(request, context).update(
      cancel,
      idempotent(request, "cancel-backup", () => undefined),
    );
  });

  serve(app, "DELETE /skep/v1/backup-repository", async (request, reply) => {
    const writer = writerFor(request, context, BACKUP_SECRETS);
    await writer.update(
      disconnect,
      idempotent(request, "remove-backup-repository", () => undefined),
    );
    reply.code(204);
  });
}

async function begin(
  request: FastifyRequest,
  context: ApiContext,
  volume: string,
  operation: BackupOperation,
  prepare: (tx: Transaction) => Choice,
): Promise<BegunOperation> {
  const replay = (): BegunOperation => {
    const { history, run } = recordOf(context.host.manager().store.committed, volume);
    const isThis = (one: Pick<BackupRequest, "by" | "operation"> | undefined): boolean =>
      one?.by === "user" && one.operation === operation;
    return { ID: [run, ...history].find(isThis)?.id ?? "" };
  };
  const write = (tx: Transaction): BegunOperation => {
    if (operation !== "set-up" && repositorySettings(tx.view) === undefined)
      throw new FailedPreconditionError(NO_REPOSITORY);
    const run = { id: newId(context.random), operation, by: "user", startedAtMs: tx.atMs } as const;
    putRecord(tx, withRun(recordOf(tx.view, volume), { ...run, ...prepare(tx) }));
    return { ID: run.id };
  };
  const writer = writerFor(request, context, BACKUP_SECRETS);
  return await writer.update(write, idempotent(request, `begin-${operation}`, replay));
}

function checkOperation(view: StoreView, volume: string, operation: BackupOperation): void {
  if (volume === CLUSTER_BACKUP && operation === "restore")
    throw new InvalidArgumentError(
      "the state of the cluster is restored on a new host, with `skep swarm restore`",
    );
  if (volume !== CLUSTER_BACKUP && !isVolumeName(volume))
    throw new InvalidArgumentError(`${JSON.stringify(volume)} is not the name of a volume`);
  if (operation === "backup" && policyOf(view, volume) === undefined)
    throw new FailedPreconditionError(
      `volume ${volume} has no backup policy: give it x-backup in the Compose file, or give its service the label skep.backup.${volume}.schedule`,
    );
}

/** `?node=NODE&snapshot=ID&until=TIME` */
function readChoice(request: FastifyRequest, view: StoreView, volume: string): Choice {
  const [reference, snapshotId, until] = ["node", "snapshot", "until"].map((name) =>
    queryText(request, name),
  );
  const untilMs = until === undefined ? undefined : Date.parse(until);
  if (Number.isNaN(untilMs))
    throw new MalformedRequestError(`invalid time ${JSON.stringify(until)}: use RFC 3339`);
  if (snapshotId !== undefined && !/^[\da-f]{4,64}$/.test(snapshotId))
    throw new MalformedRequestError(
      `invalid id of a backup ${JSON.stringify(snapshotId)}: use at least 4 of its hexadecimal digits`,
    );
  const node = reference === undefined ? undefined : findNode(view, reference);
  if (node !== undefined) checkRestoreNode(view, volume, node);
  return {
    ...(node && { nodeId: node.id }),
    ...(snapshotId !== undefined && { snapshotId }),
    ...(untilMs !== undefined && { untilMs }),
  };
}

/** The repository itself stays as it is. */
function disconnect(tx: Transaction): void {
  if (repositorySettings(tx.view) === undefined) throw new FailedPreconditionError(NO_REPOSITORY);
  removeRepository(tx, "repository");
  for (const { lastGoodMs: _good, settings: _settings, ...record } of tx.view.backups()) {
    const ended = withEnd(record, {
      endedAtMs: tx.atMs,
      result: "failed",
      message: "it was cancelled",
    });
    putRecord(tx, { ...ended, snapshots: [], incomplete: [] });
  }
}
