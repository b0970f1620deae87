/** `GET /skep/v1/usage`: what the nodes and tasks of the cluster use, and its history. */
import type { FastifyInstance } from "fastify";

import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { findNode, findService } from "../../lookup/core/find-object.js";
import { type ApiContext, readCommitted } from "../api-context.js";
import type { ApiManager } from "../api-host.js";
import { queryText } from "../request-input.js";
import { serve } from "../route-handler.js";
import { type ReportOutcome, showUsage } from "./core/show-usage.js";
import { WHOLE_CLUSTER } from "./core/usage-history.js";
import { UsageRecorder } from "./usage-recorder.js";

export function serveUsage(app: FastifyInstance, context: ApiContext): void {
  serve(app, "GET /skep/v1/usage", async () => {
    const { manager, nodeIds } = await readCommitted(context, (view, readManager) => ({
      manager: readManager,
      nodeIds: view
        .nodes()
        .filter(({ status }) => status.state === "ready")
        .map(({ id }) => id),
    }));
    const reports = await Promise.all(
      nodeIds.map(async (id) => [id, await readReport(manager, id)] as const),
    );
    return showUsage(manager.store.committed, new Map(reports));
  });

  const recorder = new UsageRecorder(context);
  app.addHook("onClose", () => recorder.close());
  serve(app, "GET /skep/v1/usage/history", (request) => {
    const view = context.host.manager().store.committed;
    const node = queryText(request, "node");
    const service = queryText(request, "service");
    if (node !== undefined) return recorder.read(findNode(view, node).id);
    return recorder.read(service === undefined ? WHOLE_CLUSTER : findService(view, service).id);
  });
}

async function readReport({ usage }: ApiManager, nodeId: NodeId): Promise<ReportOutcome> {
  try {
    return await usage.read(nodeId);
  } catch (error) {
    // One node that does not answer must not hide the others.
    if (error instanceof ClusterError) return { error: error.message };
    throw error;
  }
}
