/** All routes of the API, in no particular order: those of the core, and those of the features. */
import { clientCertificateRoutes } from "./access/client-certificate-routes.js";
import type { ApiFeature } from "./api-feature.js";
import { auditRoutes } from "./audit/audit-routes.js";
import { engineRoutes } from "./engine/engine-routes.js";
import { explainRoutes } from "./explain/explain-routes.js";
import { logRoutes } from "./logs/log-routes.js";
import { networkRoutes } from "./networks/network-routes.js";
import { nodeRoutes } from "./nodes/node-routes.js";
import { operationRoutes } from "./operations/operation-routes.js";
import { problemRoutes } from "./problems/problem-routes.js";
import { registryRoutes } from "./registries/registry-routes.js";
import type { Route } from "./route.js";
import { secretAndConfigRoutes } from "./secrets/file-routes.js";
import { runRoutes } from "./services/run-routes.js";
import { serviceRoutes } from "./services/service-routes.js";
import { raftRoutes } from "./swarm/raft-routes.js";
import { swarmRoutes } from "./swarm/swarm-routes.js";
import { monitoringRoutes } from "./system/monitoring-routes.js";
import { systemRoutes } from "./system/system-routes.js";
import { containerRoutes } from "./task-containers/container-routes.js";
import { taskRoutes } from "./tasks/task-routes.js";
import { usageRoutes } from "./usage/usage-routes.js";

const CORE_ROUTES: readonly Route[] = [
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
  ...runRoutes,
  ...secretAndConfigRoutes,
  ...serviceRoutes,
  ...swarmRoutes,
  ...systemRoutes,
  ...taskRoutes,
  ...usageRoutes,
];

export function apiRoutes(features: readonly ApiFeature[]): Route[] {
  return [...CORE_ROUTES, ...features.flatMap(({ routes = [] }) => routes)];
}
