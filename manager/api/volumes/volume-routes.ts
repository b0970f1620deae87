/** `/skep/v1/volumes…`: the volumes of all nodes and their content. Extensions to Docker's API. */
import { Readable } from "node:stream";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Node } from "../../../shared/model/node.js";
import { nodeHostname } from "../../../shared/model/node.js";
import type { NewVolume } from "../../../shared/rpc/volumes-rpc.js";
import { VOLUME_ARCHIVE_TYPE } from "../../../shared/tar/volume-archive.js";
import type { StoreView } from "../../store/core/view.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import type { ApiManager } from "../api-host.js";
import { findNode } from "../core/find-object.js";
import { formatTime } from "../core/format-time.js";
import { MalformedRequestError } from "../core/malformed-request.js";
import { disconnection, pathId, queryFlag, queryText } from "../request-input.js";
import { type RequestWithId, serve } from "../route-handler.js";
import { listVolumes, nodeOfVolume } from "./core/list-volumes.js";
import { planRestore } from "./core/plan-restore.js";

interface Target {
  readonly node: Node;
  readonly volumes: ApiManager["volumes"];
}

export function serveVolumes(app: FastifyInstance, context: ApiContext): void {
  serve(app, "GET /skep/v1/volumes", async () => await readCommitted(context, listVolumes));

  serve(app, "GET /skep/v1/volumes/:id/content", async (request, reply) => {
    const name = pathId(request);
    const unused = queryFlag(request, "unused");
    const { node, volumes } = await findTarget(request, (view) => nodeOfVolume(view, name));
    const signal = disconnection(reply);
    const content = await volumes.read(node.id, { kind: "read", name, unused }, signal);
    reply.headers({ "content-type": VOLUME_ARCHIVE_TYPE });
    return Readable.from(content, { objectMode: false });
  });

  app.addContentTypeParser(VOLUME_ARCHIVE_TYPE, (_request, payload, done) => {
    done(null, payload);
  });
  serve(app, "POST /skep/v1/volumes/:id/content", async (request, reply) => {
    if (request.headers["content-type"] !== VOLUME_ARCHIVE_TYPE) {
      throw new MalformedRequestError(
        `invalid Content-Type: the content of a volume must be sent as ${VOLUME_ARCHIVE_TYPE}`,
      );
    }
    const own = context.host.swarm.status().nodeId;
    const { node, volumes } = await findTarget(request, (view) => findNode(view, own));
    const name = pathId(request);
    const { warnings, ...volume } = await newVolume(context, request, node);
    const content = request.body as Readable;
    await volumes.write(node.id, { kind: "write", name, ...volume }, content, disconnection(reply));
    return { NodeID: node.id, Hostname: nodeHostname(node), Warnings: warnings };
  });

  serve(app, "DELETE /skep/v1/volumes/:id", async (request, reply) => {
    const name = pathId(request);
    const { node, volumes } = await findTarget(request, (view) => nodeOfVolume(view, name));
    await volumes.remove(node.id, name, disconnection(reply));
    reply.code(204);
  });

  /** The node of the query, or the one that `choose` returns. */
  async function findTarget(
    request: FastifyRequest,
    choose: (view: StoreView) => Node,
  ): Promise<Target> {
    const reference = queryText(request, "node");
    const target = await readCommitted(context, (view, { volumes }) => ({
      node: reference === undefined ? choose(view) : findNode(view, reference),
      volumes,
    }));
    const { description, status } = target.node;
    const name = nodeHostname(target.node);
    if (status.state !== "ready") throw new UnavailableError(`node ${name} is ${status.state}`);
    if (description?.Volumes === undefined) {
      throw new FailedPreconditionError(
        `node ${name} has no volumes: its tasks are processes, or its release of Skep is too old`,
      );
    }
    return target;
  }
}

/** A move names the labels of its original. Everything else is a restore. */
async function newVolume(
  context: ApiContext,
  request: RequestWithId,
  node: Node,
): Promise<Omit<NewVolume, "name"> & { readonly warnings: readonly string[] }> {
  const slot = queryText(request, "slot");
  if (slot !== undefined)
    return { slot, restoredAt: queryText(request, "restoredAt") ?? "", warnings: [] };
  const plan = await readCommitted(context, (view) => planRestore(view, node, pathId(request)));
  const restoredAt = plan.replacesCopies ? formatTime(context.clock.wallMs()) : "";
  return { slot: plan.slot, restoredAt, warnings: plan.warnings };
}
