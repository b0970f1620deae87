/** `/skep/v1/backups/{id}/archive`: turns the archive of replicated data on or off, by a rotation of its secret. */
import { ArchiveRequest } from "../../../../shared/docker-api/backups.js";
import type { FileRotateResponse } from "../../../../shared/docker-api/file-rotation.js";
import { NO_REPOSITORY } from "../../../../shared/model/backup.js";
import { serviceName } from "../../../../shared/model/service.js";
import { REPLICATED_SUFFIX } from "../../../../shared/model/volumes/volume-key.js";
import { clientOf } from "../../../api/access/api-client.js";
import { writerFor } from "../../../api/access/client-writer.js";
import { type ApiContext, readCommitted } from "../../../api/api-context.js";
import { SECRET } from "../../../api/lookup/core/file-kind.js";
import { idempotent, pathId, userAgentOf } from "../../../api/request-input.js";
import { type RequestWithId, type Route, route } from "../../../api/route.js";
import { readBody, readData } from "../../../api/secrets/file-routes.js";
import { rotate } from "../../../api/secrets/rotate.js";
import { fail } from "../../../leader/operations/core/step.js";
import {
  backupKeyOf,
  type DistributedData,
  findDistributed,
  policyOf,
  repositoryFacts,
} from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../store/core/view.js";
import { describeNoMember, writingMembers } from "../operations/core/nodes/distributed-access.js";

/** Any content that is no JSON object turns the archive off. */
const OFF = "off";

interface ArchivedData {
  readonly data: DistributedData;
  readonly secretName: string;
}

export const archiveRoutes: readonly Route[] = [
  route("POST /skep/v1/backups/:id/archive", {
    summary: "Turn the archive of replicated data on",
    isInternal: true,
    role: "admin",
    isRepeatable: true,
    body: ArchiveRequest,
    handle: async (request, context) => {
      const { acceptArchive } = await import("../backups/archive-settings.js");
      const { tryArchive } = await import("../backups/archive.js");
      const sent = readBody(request, SECRET);
      const { key, primary, secretName } = await readCommitted(context, (view) => {
        const { data, secretName } = findArchived(view, pathId(request));
        if (repositoryFacts(view).settings === undefined) fail(NO_REPOSITORY);
        const [primary] = writingMembers(view, data);
        if (primary === undefined) fail(describeNoMember(view, data));
        return { key: data.volume.key, primary, secretName };
      });
      const accepted = acceptArchive(sent, key.replace(REPLICATED_SUFFIX, ""), context.random);
      const { store, tunnels } = context.host.manager();
      const work = {
        store,
        tunnels,
        clock: context.clock,
        nodeId: primary.node.id,
        signal: new AbortController().signal,
      };
      await tryArchive(work, { key, taskId: primary.task.id }, accepted);
      const rotated = await storeSettings(request, context, secretName, accepted.settings);
      return { ...rotated, Address: accepted.address };
    },
  }),

  route("DELETE /skep/v1/backups/:id/archive", {
    summary: "Turn the archive of replicated data off",
    isInternal: true,
    role: "admin",
    isRepeatable: true,
    handle: async (request, context) => {
      const { secretName } = await readCommitted(context, (view) =>
        findArchived(view, pathId(request)),
      );
      return await storeSettings(request, context, secretName, OFF);
    },
  }),
];

/** @throws FailedPreconditionError */
function findArchived(view: StoreView, volume: string): ArchivedData {
  const key = backupKeyOf(view, volume);
  const data = findDistributed(view, key);
  const { archive } = policyOf(view, key)?.policy ?? {};
  if (data === undefined || archive === undefined)
    fail(
      `volume ${volume} has no policy with an archive command. The database of \`skep add postgres\` has one; in an earlier project, run \`skep add postgres --update\` and deploy`,
    );
  const { frame, id, revision } = data.service;
  const { Secrets = [] } = view.revision(id, revision)?.template.ContainerSpec ?? {};
  const secretName =
    Secrets.find(({ File }) => File?.Name === archive.secret)?.SecretName ??
    fail(`service ${serviceName(frame)} has no secret with the target ${archive.secret}`);
  return { data, secretName };
}

function storeSettings(
  request: RequestWithId,
  context: ApiContext,
  secretName: string,
  settings: string,
): Promise<FileRotateResponse> {
  return rotate(context, SECRET, {
    reference: secretName,
    data: readData(Buffer.from(settings).toString("base64")),
    except: [],
    by: userAgentOf(request),
    client: clientOf(request),
    writer: writerFor(request, context),
    once: (replayed) => idempotent(request, "rotate-secret", replayed),
  });
}
