/** `/skep/v1/volumes…`: the volumes of all nodes and their content. Extensions to Docker's API. */
import { Readable } from "node:stream";

import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { formatTime } from "../../../../shared/model/format-time.js";
import type { Node } from "../../../../shared/model/node.js";
import { nodeHostname } from "../../../../shared/model/node.js";
import type { NewVolume } from "../../../../shared/rpc/volumes-rpc.js";
import { VOLUME_ARCHIVE_TYPE } from "../../../../shared/tar/volume-archive.js";
import { type ApiContext, readCommitted } from "../../../api/api-context.js";
import { findNode } from "../../../api/lookup/core/find-object.js";
import { disconnection, pathId, queryFlag, queryText } from "../../../api/request-input.js";
import { type RequestWithId, type Route, route } from "../../../api/route.js";
import { volumesNamed } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../store/core/view.js";
import { VOLUME_ACCESS } from "../memory.js";
import { askStandbys } from "../monitoring/standby-ages.js";
import { type StandbyAnswers, standbyNodeIds } from "../operations/core/standbys/show-standby.js";
import { copyToAccess } from "../operations/core/user-requests/choose-copy.js";
import { listCopies, listVolumes } from "../operations/core/user-requests/list-volumes.js";
import { planRestore, restoreTimeMs } from "../operations/core/user-requests/plan-restore.js";
import {
  checkIdle,
  checkIsName,
  reachableNode,
  unreportedCopy,
} from "../operations/core/user-requests/volume-checks.js";
import { showVolume, showVolumes } from "./core/show-volumes.js";
import { addAttributes, originalOfMove } from "./earlier-moves.js";
import { hostDataRoutes } from "./host-data-routes.js";
import { hostPathRoutes } from "./host-path-routes.js";
import { namingNode } from "./name-node.js";
import { choiceOf, volumeOperationRoutes } from "./operation-routes.js";
import { finishRemoval, removeCopy, removeIfPresent } from "./remove-copy.js";
import { untilReported } from "./until-reported.js";

export const volumeRoutes: readonly Route[] = [
  route("GET /skep/v1/volumes", {
    summary:
      "The copies of volumes; with `?all=1` also lost ones, with `?ages=1` the ages of standbys",
    role: "viewer",
    handle: async (request, context, reply) => {
      const list = queryFlag(request, "all") ? listCopies : listVolumes;
      return queryFlag(request, "ages")
        ? await readWithAges(context, disconnection(reply), list)
        : await readCommitted(context, (view) => list(view));
    },
  }),

  route("GET /skep/v1/volume-status", {
    summary: "All volumes with their copies, policies and operations",
    role: "viewer",
    handle: async (_request, context, reply) =>
      await readWithAges(context, disconnection(reply), showVolumes),
  }),

  route("GET /skep/v1/volumes/:id", {
    summary: "One volume with its copies, its policy and its operations",
    role: "viewer",
    handle: async (request, context, reply) =>
      await readWithAges(context, disconnection(reply), (view, answers) =>
        showVolume(view, pathId(request), answers),
      ),
  }),

  route("DELETE /skep/v1/volumes/:id", {
    summary: "Remove the only copy that fits: `?node=N`",
    role: "admin",
    audit: "request",
    handle: async (request, context, reply) => {
      await removeCopy(request, context, choiceOf(request), disconnection(reply));
      reply.code(204);
    },
  }),

  // A manager of an earlier release would ignore `?copy`, and remove the current copy.
  route("DELETE /skep/v1/volumes/:id/copies/:copy", {
    summary: "Remove this copy; with `?ifPresent=1`, a missing copy is no error",
    role: "admin",
    audit: "request",
    handle: async (request, context, reply) => {
      const choice = { ...choiceOf(request), copy: request.params.copy };
      const remove = queryFlag(request, "ifPresent") ? removeIfPresent : removeCopy;
      await remove(request, context, choice, disconnection(reply));
      reply.code(204);
    },
  }),

  route("DELETE /skep/v1/volumes/:id/copies/:copy/snapshots", {
    summary: "Give up the snapshots of a current copy that a follower has removed",
    role: "admin",
    isInternal: true,
    handle: async (request, context, reply) => {
      await finishRemoval(request, context, { key: pathId(request), copyId: request.params.copy });
      reply.code(204);
    },
  }),

  route("GET /skep/v1/volumes/:id/content", {
    summary: "A tar archive: `?node=N`; with `unused=1` it is refused while in use",
    role: "admin",
    handle: async (request, context, reply) => {
      const { name, node, volumes } = await readCommitted(context, (view, { memory }) => {
        const volumes = memory.get(VOLUME_ACCESS);
        const copy = copyToAccess(view, choiceOf(request), "read");
        return { name: copy.Name, node: reachableNode(view, copy), volumes };
      });
      const unused = queryFlag(request, "unused");
      const signal = disconnection(reply);
      const order = { kind: "read", name, unused } as const;
      const content = await namingNode(node, volumes.read(node.id, order, signal));
      reply.headers({ "content-type": VOLUME_ARCHIVE_TYPE });
      return Readable.from(content, { objectMode: false });
    },
  }),

  route("POST /skep/v1/volumes/:id/content", {
    summary: "Create a volume from a tar archive: `?node=N&slot=db.1`",
    role: "admin",
    audit: "request",
    upload: VOLUME_ARCHIVE_TYPE,
    handle: async (request, context, reply) => {
      if (request.headers["content-type"] !== VOLUME_ARCHIVE_TYPE) {
        throw new MalformedRequestError(
          `invalid Content-Type: the content of a volume must be sent as ${VOLUME_ARCHIVE_TYPE}`,
        );
      }
      const name = pathId(request);
      const reference = queryText(request, "node") ?? context.host.swarm.status().nodeId;
      const { node, original, volumes } = await readCommitted(context, (view, { memory }) => {
        const volumes = memory.get(VOLUME_ACCESS);
        checkIsName(view, name);
        const node = reachableNode(view, unreportedCopy(findNode(view, reference), name));
        for (const { key } of volumesNamed(view, name)) checkIdle(view, key);
        return { node, original: originalOfMove(view, request, node, name), volumes };
      });
      const { warnings, ...volume } = await newVolume(context, request, node);
      const content = request.body as Readable;
      const signal = disconnection(reply);
      const order = { kind: "write", name, ...volume } as const;
      await namingNode(node, volumes.write(node.id, order, content, signal));
      await untilReported(context, node.id, (details) => Object.hasOwn(details, name));
      if (original !== undefined) await addAttributes(context, original, node, signal);
      return { NodeID: node.id, Hostname: nodeHostname(node), Warnings: warnings };
    },
  }),

  ...volumeOperationRoutes,
  ...hostDataRoutes,
  ...hostPathRoutes,
];

async function readWithAges<T>(
  context: ApiContext,
  signal: AbortSignal,
  show: (view: StoreView, answers: StandbyAnswers) => T,
): Promise<T> {
  const { clock } = context;
  const { memory, store } = await readCommitted(context, (_view, manager) => manager);
  const nodeIds = standbyNodeIds(store.committed);
  const byNode =
    nodeIds.length === 0
      ? new Map()
      : await askStandbys({ clock, volumes: memory.get(VOLUME_ACCESS) }, nodeIds, signal);
  return show(store.committed, { atMs: clock.wallMs(), byNode });
}

/** A client of an earlier release that moves a volume sends the labels of the original. Any other upload is a restore. */
async function newVolume(
  context: ApiContext,
  request: RequestWithId,
  node: Node,
): Promise<Omit<NewVolume, "name"> & { readonly warnings: readonly string[] }> {
  const slot = queryText(request, "slot");
  if (slot !== undefined)
    return { slot, restoredAt: queryText(request, "restoredAt") ?? "", warnings: [] };
  const plan = await readCommitted(context, (view) => planRestore(view, node, pathId(request)));
  const atMs = await readCommitted(context, (view) =>
    restoreTimeMs(view, pathId(request), context.clock.wallMs()),
  );
  const restoredAt = plan.replacesCopies ? formatTime(atMs) : "";
  return { slot: plan.slot, restoredAt, warnings: plan.warnings };
}
