/**
 * Which role a request needs. Whatever is not in this table, such as a new route or most requests to
 * the host's engine, is for administrators.
 */
import type { ApiRoute } from "../../../../shared/docker-api/api-routes.js";
import type { ClientRole } from "../../../../shared/docker-api/client-certificate.js";
import { isTopWithUnknownOptions } from "./ps-options.js";

/**
 * `task-operator`: an operator, for the container of a task that has no access to its host; an
 * administrator for all others.
 */
export type RouteRole = ClientRole | "task-operator";

export type RouteRoles = Readonly<Partial<Record<ApiRoute, RouteRole>>>;

const ROUTE_ROLES: RouteRoles = {
  "GET /_ping": "viewer",
  "GET /healthz": "viewer",
  "GET /info": "viewer",
  "GET /metrics": "viewer",
  "GET /readyz": "viewer",
  "GET /version": "viewer",
  "GET /events": "viewer",
  "GET /dashboard": "viewer",
  "GET /dashboard/manual.json": "viewer",
  "GET /dashboard/:id": "viewer",

  // The answer has the join tokens only if an administrator asks.
  "GET /swarm": "viewer",
  "GET /skep/v1/state": "viewer",
  "GET /skep/v1/swarm/raft": "viewer",
  "GET /skep/v1/autoscaling": "viewer",
  "GET /skep/v1/usage": "viewer",
  "GET /skep/v1/usage/history": "viewer",
  "GET /skep/v1/overview": "viewer",
  "GET /skep/v1/overview/hosts": "viewer",
  "GET /skep/v1/overview/stacks": "viewer",
  "GET /skep/v1/audit": "viewer",
  "GET /skep/v1/client-certs": "viewer",
  "GET /skep/v1/webhooks": "viewer",
  "GET /skep/v1/monitor": "viewer",
  "GET /skep/v1/drill": "viewer",
  "GET /skep/v1/drill/stacks": "viewer",
  "GET /nodes": "viewer",
  "GET /nodes/:id": "viewer",

  "GET /services": "viewer",
  "GET /services/:id": "viewer",
  "GET /services/:id/logs": "viewer",
  "GET /skep/v1/services/:id/explain": "viewer",
  "GET /skep/v1/services/:id/history": "viewer",
  "GET /skep/v1/routes": "viewer",
  "POST /skep/v1/routes/maintenance": "operator",
  "POST /skep/v1/routes/retry": "operator",
  "GET /skep/v1/nodes/:id/route-probe": "operator",
  "GET /tasks": "viewer",
  "GET /tasks/:id": "viewer",
  "GET /tasks/:id/logs": "viewer",
  "GET /skep/v1/tasks/:id/explain": "viewer",
  "POST /services/create": "operator",
  "POST /services/:id/update": "operator",
  "DELETE /services/:id": "operator",
  "POST /skep/v1/services/plan": "operator",
  "POST /skep/v1/stacks/plan": "operator",
  "POST /skep/v1/services/:id/plan": "operator",
  "POST /skep/v1/services/:id/promote": "operator",
  "POST /skep/v1/services/:id/abort": "operator",
  "POST /skep/v1/services/:id/rebalance": "operator",
  "POST /skep/v1/services/:id/run": "operator",
  "POST /skep/v1/services/:id/rollback": "operator",
  "POST /skep/v1/services/:id/rollback/plan": "operator",

  "GET /skep/v1/problems": "viewer",
  "GET /skep/v1/problems/history": "viewer",
  "POST /skep/v1/problems/:id/silence": "operator",

  "GET /skep/v1/operations": "viewer",
  "GET /skep/v1/operations/:id": "viewer",
  // Most kinds of operation need an administrator: the route checks that.
  "POST /skep/v1/operations/:id/cancel": "operator",

  "GET /skep/v1/one-offs/:id": "viewer",
  "POST /skep/v1/one-offs": "operator",
  "POST /skep/v1/one-offs/:id/renew": "operator",
  "POST /skep/v1/one-offs/:id/start": "operator",

  "GET /skep/v1/stacks/:id/releases": "viewer",
  "DELETE /skep/v1/stacks/:id/releases": "operator",
  "POST /skep/v1/stacks/:id/rollback/plan": "operator",
  "POST /skep/v1/stacks/:id/deployments/:deployment/begin": "operator",
  "POST /skep/v1/stacks/:id/deployments/:deployment/renew": "operator",
  "POST /skep/v1/stacks/:id/deployments/plan": "operator",
  "POST /skep/v1/stacks/:id/deployments/:deployment/files": "operator",
  "POST /skep/v1/stacks/:id/deployments/:deployment/start": "operator",
  "POST /skep/v1/stacks/:id/deployments/:deployment/routes": "operator",
  "POST /skep/v1/stacks/:id/deployments/:deployment/restore": "operator",
  "POST /skep/v1/stacks/:id/deployments/:deployment/end": "operator",

  "GET /configs": "viewer",
  "GET /configs/:id": "viewer",
  "POST /configs/create": "operator",
  "POST /configs/:id/update": "operator",
  "DELETE /configs/:id": "operator",
  "POST /skep/v1/configs/:id/rotate": "operator",
  // The answers have no data.
  "GET /secrets": "viewer",
  "GET /secrets/:id": "viewer",
  "POST /secrets/create": "operator",
  "POST /secrets/:id/update": "operator",
  "DELETE /secrets/:id": "operator",
  "POST /skep/v1/secrets/:id/rotate": "operator",
  "GET /skep/v1/registries": "viewer",
  "POST /skep/v1/registries/login": "operator",
  "DELETE /skep/v1/registries/:id": "operator",
  "POST /auth": "operator",
  "GET /skep/v1/images": "viewer",
  "DELETE /skep/v1/images": "operator",
  "GET /skep/v1/image-hosts": "operator",

  // Networks of the host's engine are an administrator's: the routes check that.
  "GET /networks": "viewer",
  "GET /networks/:id": "viewer",
  "POST /networks/create": "operator",
  "DELETE /networks/:id": "operator",
  "POST /skep/v1/networks/:id/update": "operator",
  "GET /skep/v1/networks/:id/encryption": "viewer",
  // Only an administrator may switch it off: the route checks that.
  "POST /skep/v1/networks/:id/encryption": "operator",
  "GET /skep/v1/volumes": "viewer",
  "GET /skep/v1/volumes/:id": "viewer",
  "GET /skep/v1/host-data": "viewer",
  "GET /skep/v1/volume-status": "viewer",
  "GET /skep/v1/volume-operations/:id": "viewer",
  "GET /skep/v1/backups": "viewer",
  "POST /skep/v1/backups/:id/run": "operator",
  "POST /skep/v1/backups/:id/verify": "operator",
  "POST /skep/v1/backups/:id/verify-archive": "operator",
  "POST /skep/v1/backup-repository/refresh": "operator",
  "GET /volumes": "viewer",
  "GET /volumes/:id": "viewer",

  "GET /containers/json": "viewer",
  "GET /containers/:id/json": "viewer",
  "GET /containers/:id/logs": "viewer",
  "GET /containers/:id/stats": "viewer",
  "GET /containers/:id/top": "viewer",
  // Files of a container include its secrets.
  "GET /containers/:id/archive": "task-operator",
  "GET /containers/:id/changes": "task-operator",
  "GET /containers/:id/export": "task-operator",
  "PUT /containers/:id/archive": "task-operator",
  "POST /containers/:id/attach": "task-operator",
  "POST /containers/:id/exec": "task-operator",
  "POST /containers/:id/kill": "task-operator",
  "POST /containers/:id/resize": "task-operator",
  "POST /containers/:id/restart": "task-operator",
  "POST /containers/:id/wait": "task-operator",
  "POST /skep/v1/containers/:id/connect": "task-operator",
  "POST /skep/v1/containers/:id/probe": "task-operator",
  "GET /exec/:id/json": "task-operator",
  "POST /exec/:id/resize": "task-operator",
  "POST /exec/:id/start": "task-operator",
  // This route sends `POST /exec/:id/start` as the same client, and that request is checked again.
  "GET /skep/v1/exec/:id/ws": "operator",

  "GET /distribution/*name/json": "viewer",
  "GET /images/json": "viewer",
  // The history has the variables of the image and the arguments of its build.
  "GET /images/*name/history": "operator",
  "GET /images/*name/json": "viewer",
  "GET /system/df": "viewer",
};

const EXACT = new Map(Object.entries(ROUTE_ROLES).filter(([route]) => !/[:*]/.test(route)));
const PATTERNS = Object.entries(ROUTE_ROLES)
  .filter(([route]) => !EXACT.has(route))
  .map(([route, role]) => ({ role, pattern: patternOf(route) }));

/** Matches the paths that the engine or the API's router may read differently than this table does. */
const AMBIGUOUS = /%(2e|2f|5c)|\/\.{0,2}(\/|$)|[\\#;]/i;

/** @param path without version */
export function roleOfPath(method: string, path: string): RouteRole {
  const queryAt = path.indexOf("?");
  const bare = queryAt === -1 ? path : path.slice(0, queryAt);
  // The content of an image may hold secrets. Only the cluster's registry answers these paths.
  if (bare.startsWith("/v2/")) return "operator";
  if (AMBIGUOUS.test(bare) || isTopWithUnknownOptions(path)) return "admin";
  // A `HEAD` request reads what `GET` reads.
  const request = `${method === "HEAD" ? "GET" : method} ${bare}`;
  return (
    EXACT.get(request) ?? PATTERNS.find(({ pattern }) => pattern.test(request))?.role ?? "admin"
  );
}

function patternOf(route: string): RegExp {
  const text = route.replace(/:\w+/g, "[^/]+").replace(/\*\w+/g, ".+");
  return new RegExp(`^${text}$`);
}
