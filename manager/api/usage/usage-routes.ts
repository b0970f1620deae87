/** `GET /skep/v1/usage`: what the nodes and tasks of the cluster use, and its history. */
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { perServer, readCommitted } from "../api-context.js";
import type { ApiManager } from "../api-host.js";
import { findNode, findService } from "../lookup/core/find-object.js";
import { queryText } from "../request-input.js";
import { type Route, route } from "../route.js";
import { type ReportOutcome, showUsage } from "./core/show-usage.js";
import { WHOLE_CLUSTER } from "./core/usage-history.js";
import { UsageRecorder } from "./usage-recorder.js";

const recorderOf = perServer((context) => new UsageRecorder(context));

export const usageRoutes: readonly Route[] = [
  route("GET /skep/v1/usage", {
    summary: "CPU time, memory and restarts of nodes and tasks",
    role: "viewer",
    handle: async (_request, context) => {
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
    },
  }),

  route("GET /skep/v1/usage/history", {
    summary: "CPU and memory of the last hour: `?node=N` or `?service=S`",
    isInternal: true,
    role: "viewer",
    handle: (request, context) => {
      const recorder = recorderOf(context);
      const view = context.host.manager().store.committed;
      const node = queryText(request, "node");
      const service = queryText(request, "service");
      if (node !== undefined) return recorder.read(findNode(view, node).id);
      return recorder.read(service === undefined ? WHOLE_CLUSTER : findService(view, service).id);
    },
  }),
];

async function readReport({ usage }: ApiManager, nodeId: NodeId): Promise<ReportOutcome> {
  try {
    return await usage.read(nodeId);
  } catch (error) {
    // One node that does not answer must not hide the others.
    if (error instanceof ClusterError) return { error: error.message };
    throw error;
  }
}
