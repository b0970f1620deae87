/** All routes of the API, in no particular order: those of the core, and those of the features. */
import { clientCertificateRoutes } from "./api/access/client-certificate-routes.js";
import { auditRoutes } from "./api/audit/audit-routes.js";
import { engineRoutes } from "./api/engine/engine-routes.js";
import { explainRoutes } from "./api/explain/explain-routes.js";
import { logRoutes } from "./api/logs/log-routes.js";
import { networkRoutes } from "./api/networks/network-routes.js";
import { nodeRoutes } from "./api/nodes/node-routes.js";
import { operationRoutes } from "./api/operations/operation-routes.js";
import { problemRoutes } from "./api/problems/problem-routes.js";
import { registryRoutes } from "./api/registries/registry-routes.js";
import type { Route } from "./api/route.js";
import { secretAndConfigRoutes } from "./api/secrets/file-routes.js";
import { serviceRoutes } from "./api/services/service-routes.js";
import { raftRoutes } from "./api/swarm/raft-routes.js";
import { swarmRoutes } from "./api/swarm/swarm-routes.js";
import { monitoringRoutes } from "./api/system/monitoring-routes.js";
import { systemRoutes } from "./api/system/system-routes.js";
import { containerRoutes } from "./api/task-containers/container-routes.js";
import { taskRoutes } from "./api/tasks/task-routes.js";
import { usageRoutes } from "./api/usage/usage-routes.js";
import { FEATURES } from "./features/features.js";

export const API_ROUTES: readonly Route[] = [
  ...auditRoutes,
  ...clientCertificateRoutes,
  ...containerRoutes,
  ...engineRoutes,
  ...explainRoutes,
  ...logRoutes,
  ...monitoringRoutes,
  ...networkRoutes,
  ...nodeRoutes,
  ...operationRoutes,
  ...problemRoutes,
  ...raftRoutes,
  ...registryRoutes,
  ...secretAndConfigRoutes,
  ...serviceRoutes,
  ...swarmRoutes,
  ...systemRoutes,
  ...taskRoutes,
  ...usageRoutes,
  ...FEATURES.flatMap(({ routes = [] }) => routes),
];
