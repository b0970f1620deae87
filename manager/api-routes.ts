/**
 * All routes of the API, in no particular order. The server gets this list from its caller, so a
 * directory outside `api/` can declare routes without a circle of imports.
 */
import { clientCertificateRoutes } from "./api/access/client-certificate-routes.js";
import { auditRoutes } from "./api/audit/audit-routes.js";
import { archiveRoutes } from "./api/backups/archive-routes.js";
import { backupRoutes } from "./api/backups/backup-routes.js";
import { restoreRoutes } from "./api/backups/restore-routes.js";
import { dashboardRoutes } from "./api/dashboard/dashboard-routes.js";
import { drillRoutes } from "./api/drill/drill-routes.js";
import { engineRoutes } from "./api/engine/engine-routes.js";
import { autoscalingRoutes } from "./api/explain/autoscaling-routes.js";
import { explainRoutes } from "./api/explain/explain-routes.js";
import { imageRoutes } from "./api/images/image-routes.js";
import { imageTransferRoutes } from "./api/images/transfer-routes.js";
import { logRoutes } from "./api/logs/log-routes.js";
import { maintenanceRoutes } from "./api/maintenance/maintenance-routes.js";
import { networkRoutes } from "./api/networks/network-routes.js";
import { nodeRoutes } from "./api/nodes/node-routes.js";
import { oneOffRoutes } from "./api/one-offs/one-off-routes.js";
import { operationRoutes } from "./api/operations/operation-routes.js";
import { overviewRoutes } from "./api/overview/overview-routes.js";
import { problemRoutes } from "./api/problems/problem-routes.js";
import { registryRoutes } from "./api/registries/registry-routes.js";
import { stackPlanRoutes } from "./api/releases/plan-route.js";
import { releaseRoutes } from "./api/releases/release-routes.js";
import type { Route } from "./api/route.js";
import { maintenancePageRoutes } from "./api/routes/maintenance-route.js";
import { probeRoutes } from "./api/routes/probe-route.js";
import { certificateRetryRoutes } from "./api/routes/retry-route.js";
import { secretAndConfigRoutes } from "./api/secrets/file-routes.js";
import { scheduleRoutes } from "./api/services/schedule-routes.js";
import { serviceRoutes } from "./api/services/service-routes.js";
import { raftRoutes } from "./api/swarm/raft-routes.js";
import { swarmRoutes } from "./api/swarm/swarm-routes.js";
import { monitoringRoutes } from "./api/system/monitoring-routes.js";
import { systemRoutes } from "./api/system/system-routes.js";
import { containerRoutes } from "./api/task-containers/container-routes.js";
import { taskRoutes } from "./api/tasks/task-routes.js";
import { usageRoutes } from "./api/usage/usage-routes.js";
import { volumeRoutes } from "./api/volumes/volume-routes.js";
import { monitorRoutes } from "./api/webhooks/monitor-routes.js";
import { webhookRoutes } from "./api/webhooks/webhook-routes.js";

export const API_ROUTES: readonly Route[] = [
  ...archiveRoutes,
  ...auditRoutes,
  ...autoscalingRoutes,
  ...backupRoutes,
  ...certificateRetryRoutes,
  ...clientCertificateRoutes,
  ...containerRoutes,
  ...dashboardRoutes,
  ...drillRoutes,
  ...engineRoutes,
  ...explainRoutes,
  ...imageRoutes,
  ...imageTransferRoutes,
  ...logRoutes,
  ...maintenancePageRoutes,
  ...maintenanceRoutes,
  ...monitorRoutes,
  ...monitoringRoutes,
  ...networkRoutes,
  ...nodeRoutes,
  ...oneOffRoutes,
  ...operationRoutes,
  ...overviewRoutes,
  ...probeRoutes,
  ...problemRoutes,
  ...raftRoutes,
  ...registryRoutes,
  ...releaseRoutes,
  ...restoreRoutes,
  ...scheduleRoutes,
  ...secretAndConfigRoutes,
  ...serviceRoutes,
  ...stackPlanRoutes,
  ...swarmRoutes,
  ...systemRoutes,
  ...taskRoutes,
  ...usageRoutes,
  ...volumeRoutes,
  ...webhookRoutes,
];
