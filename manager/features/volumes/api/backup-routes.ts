/** `/skep/v1/backups…` and `/skep/v1/backup-repository`. `operation-routes.ts` shows and cancels what they begin. */
import { type BegunOperation, RepositoryRequest } from "../../../../shared/docker-api/backups.js";
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { CLUSTER_BACKUP, NO_REPOSITORY } from "../../../../shared/model/backup.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import { BACKUP_SECRETS } from "../../../../shared/model/reserved-secrets.js";
import { clientOf } from "../../../api/access/api-client.js";
import { checkBackupTasks } from "../../../api/access/check-tasks.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { type ApiContext, readCommitted } from "../../../api/api-context.js";
import { findNode } from "../../../api/lookup/core/find-object.js";
import {
  idempotent,
  pathId,
  queryFlag,
  queryList,
  queryText,
  readJson,
} from "../../../api/request-input.js";
import { type RequestWithId, type Route, route } from "../../../api/route.js";
import { backupKeyOf } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../store/core/view.js";
import { newNodeKey, putRepository, readRepository } from "../backups/repository.js";
import { acceptRepository } from "../backups/repository-request.js";
import type { RequestFor } from "../operations/core/operation-request.js";
import { previewOperation } from "../operations/core/request.js";
import { disconnectRepository } from "../operations/requests.js";
import { showBackups } from "./core/show-backups.js";
import { begin, writeOnce } from "./operation-routes.js";

const SET_UP = { operation: "set-up", volume: CLUSTER_BACKUP } as const;

export const backupRoutes: readonly Route[] = [
  route("GET /skep/v1/backups", {
    summary: "The backups and their operations",
    role: "viewer",
    handle: async (_request, context) =>
      await readCommitted(context, (view) => showBackups(view, context.clock.wallMs())),
  }),

  route("POST /skep/v1/backup-repository", {
    summary: "Set up the repository",
    role: "admin",
    isRepeatable: true,
    body: RepositoryRequest,
    handle: async (request, context) => {
      const { random } = context;
      const sent = readJson(request);
      return await writeOnce(request, context, SET_UP, (tx) => {
        putRepository(tx, random, "next", acceptRepository(tx.view, sent, random));
        return begin(tx, { operation: "set-up", volumes: [CLUSTER_BACKUP] }, random);
      });
    },
  }),

  route("POST /skep/v1/backup-repository/rotate-key", {
    summary: "Replace the key of the nodes",
    role: "admin",
    isRepeatable: true,
    handle: async (request, context) => {
      const { random } = context;
      return await writeOnce(request, context, SET_UP, (tx) => {
        const present = readRepository(tx.view, "repository");
        if (present === undefined) throw new FailedPreconditionError(NO_REPOSITORY);
        // A set-up gives the nodes a new key if theirs does not open the repository.
        putRepository(tx, random, "next", { ...present, nodeKey: newNodeKey(random) });
        return begin(
          tx,
          { operation: "set-up", volumes: [CLUSTER_BACKUP], rotatesKey: true },
          random,
        );
      });
    },
  }),

  route("POST /skep/v1/backup-repository/refresh", {
    summary: "Read which backups the repository has",
    role: "operator",
    isRepeatable: true,
    handle: async (request, context) => {
      const subject = { operation: "list", volume: CLUSTER_BACKUP } as const;
      return await writeOnce(request, context, subject, (tx) =>
        begin(tx, { operation: "list", volumes: [CLUSTER_BACKUP] }, context.random),
      );
    },
  }),

  route("DELETE /skep/v1/backup-repository", {
    summary: "Forget the repository",
    role: "admin",
    isRepeatable: true,
    handle: async (request, context, reply) => {
      const writer = writerFor(request, context, BACKUP_SECRETS);
      await writer.update(
        disconnectRepository,
        idempotent(request, "remove-backup-repository", () => undefined),
      );
      reply.code(204);
    },
  }),

  route("POST /skep/v1/backups/:id/run", {
    summary: "Begin a backup of a volume; `?with=NAME` adds volumes",
    role: "operator",
    isRepeatable: true,
    handle: (request, context) => beginOnVolumes(request, context, "backup"),
  }),

  route("POST /skep/v1/backups/:id/restore", {
    summary: "Restore a volume; `?node=N`, and `snapshot=ID` or `until=TIME`, are optional",
    role: "admin",
    isRepeatable: true,
    handle: (request, context) => beginOnVolumes(request, context, "restore"),
  }),

  route("POST /skep/v1/backups/:id/verify", {
    summary: "Verify a backup; `?node=N`, and `snapshot=ID` or `until=TIME`, are optional",
    role: "operator",
    isRepeatable: true,
    handle: (request, context) => beginOnVolumes(request, context, "verify"),
  }),

  route("POST /skep/v1/backups/:id/restore-beside", {
    summary: "Restore a copy next to the live database",
    isInternal: true,
    role: "admin",
    isRepeatable: true,
    handle: (request, context) => beginOnArchive(request, context, "restore-beside"),
  }),

  route("POST /skep/v1/backups/:id/verify-archive", {
    summary: "Verify the archive by restoring a copy",
    isInternal: true,
    role: "operator",
    isRepeatable: true,
    handle: (request, context) => beginOnArchive(request, context, "verify-archive"),
  }),

  route("POST /skep/v1/backups/:id/replace", {
    summary: "Replace the live data by the restored copy",
    isInternal: true,
    role: "admin",
    isRepeatable: true,
    handle: async (request, context) => {
      const subject = { operation: "restore", volume: pathId(request) } as const;
      return await writeOnce(request, context, subject, (tx) =>
        begin(
          tx,
          { ...readRequest(request, tx.view, "restore"), usesRestoredCopy: true },
          context.random,
        ),
      );
    },
  }),

  route("GET /skep/v1/backups/:id/restore/plan", {
    summary: "The volumes and the warnings of a restore",
    role: "admin",
    handle: async (request, context) => {
      const { volumes, warnings } = await readCommitted(context, (view) =>
        previewOperation(view, readRequest(request, view, "restore")),
      );
      return { Volumes: volumes, Warnings: warnings };
    },
  }),
];

async function beginOnVolumes(
  request: RequestWithId,
  context: ApiContext,
  operation: "backup" | "restore" | "verify",
): Promise<BegunOperation> {
  return await writeOnce(request, context, { operation, volume: pathId(request) }, (tx) => {
    const wanted =
      operation === "backup"
        ? readBackupRequest(request, tx.view)
        : readRequest(request, tx.view, operation);
    const check = (keys: readonly string[]): void =>
      checkBackupTasks(tx.view, keys, operation, clientOf(request));
    check(wanted.volumes);
    const begun = begin(tx, wanted, context.random);
    // The operation also takes the other volumes of their groups.
    check(begun.Volumes);
    return begun;
  });
}

async function beginOnArchive(
  request: RequestWithId,
  context: ApiContext,
  operation: "restore-beside" | "verify-archive",
): Promise<BegunOperation> {
  return await writeOnce(request, context, { operation, volume: pathId(request) }, (tx) => {
    const wanted = readRequest(request, tx.view, operation);
    if ((wanted.untilMs ?? 0) > tx.atMs)
      throw new MalformedRequestError(
        `that time is in the future: the cluster's clock shows ${formatTime(tx.atMs)}`,
      );
    checkBackupTasks(tx.view, wanted.volumes, "verify", clientOf(request));
    return begin(tx, wanted, context.random);
  });
}

/** `?with=VOLUME…` */
function readVolumes(request: RequestWithId, view: StoreView): string[] {
  const named = [pathId(request), ...queryList(request, "with")];
  return [...new Set(named.map((name) => backupKeyOf(view, name)))];
}

/** `?ignoreMinAvailable=1` */
function readBackupRequest(request: RequestWithId, view: StoreView): RequestFor<"backup"> {
  return {
    operation: "backup",
    volumes: readVolumes(request, view),
    ...(queryFlag(request, "ignoreMinAvailable") && { ignoresMinimum: true }),
    ...(clientOf(request).role !== "admin" && { isByOperator: true }),
  };
}

/** All operations that read backups have the query of a restore: `?node=NODE&snapshot=ID&until=TIME&discard-current=1` */
function readRequest<Kind extends "restore" | "restore-beside" | "verify" | "verify-archive">(
  request: RequestWithId,
  view: StoreView,
  operation: Kind,
): Omit<RequestFor<"restore">, "operation"> & { operation: Kind } {
  const volumes = readVolumes(request, view);
  const reference = queryText(request, "node");
  const snapshotId = queryText(request, "snapshot");
  const until = queryText(request, "until");
  const untilMs = until === undefined ? undefined : Date.parse(until);
  if (Number.isNaN(untilMs))
    throw new MalformedRequestError(`invalid time ${JSON.stringify(until)}: use RFC 3339`);
  if (snapshotId !== undefined && !/^[\da-f]{4,64}$/.test(snapshotId))
    throw new MalformedRequestError(
      `invalid id of a backup ${JSON.stringify(snapshotId)}: use at least 4 of its hexadecimal digits`,
    );
  const node = reference === undefined ? undefined : findNode(view, reference);
  return {
    operation,
    volumes,
    ...(queryFlag(request, "discard-current") && { discardsCurrent: true }),
    ...(node && { nodeId: node.id }),
    ...(snapshotId !== undefined && { snapshotId }),
    ...(untilMs !== undefined && { untilMs }),
  };
}
