/** The requests about one container. `task-container-handler.ts` passes them to the node of a task. */
import { proxiedRoute, type Route } from "../route.js";

export const containerRoutes: readonly Route[] = [
  proxiedRoute("GET /containers/:id/json", { role: "viewer" }),
  proxiedRoute("GET /containers/:id/logs", { role: "viewer" }),
  proxiedRoute("GET /containers/:id/stats", { role: "viewer" }),
  proxiedRoute("GET /containers/:id/top", { role: "viewer" }),

  // Files of a container include its secrets.
  proxiedRoute("GET /containers/:id/archive", { role: "task-operator" }),
  proxiedRoute("PUT /containers/:id/archive", { role: "task-operator" }),
  proxiedRoute("GET /containers/:id/changes", { role: "task-operator" }),
  proxiedRoute("GET /containers/:id/export", { role: "task-operator" }),

  proxiedRoute("POST /containers/:id/attach", { role: "task-operator", isRepeatable: true }),
  proxiedRoute("POST /containers/:id/exec", { role: "task-operator", isRepeatable: true }),
  proxiedRoute("POST /containers/:id/kill", { role: "task-operator" }),
  proxiedRoute("POST /containers/:id/resize", { role: "task-operator" }),
  proxiedRoute("POST /containers/:id/restart", { role: "task-operator" }),
  proxiedRoute("POST /containers/:id/wait", { role: "task-operator" }),

  proxiedRoute("POST /skep/v1/containers/:id/connect", {
    summary: "A connection to a port of a task, as for `exec`: `?port=80&protocol=udp`",
    isInternal: true,
    role: "task-operator",
    isRepeatable: true,
  }),
  proxiedRoute("POST /skep/v1/containers/:id/probe", {
    summary: "Try connections from a task, for `network trace`: `?port=80&addresses=A,B`",
    isInternal: true,
    role: "task-operator",
    isRepeatable: true,
  }),

  proxiedRoute("GET /exec/:id/json", { role: "task-operator" }),
  proxiedRoute("POST /exec/:id/resize", { role: "task-operator" }),
  proxiedRoute("POST /exec/:id/start", { role: "task-operator" }),
  // This route sends `POST /exec/:id/start` as the same client, and that request is checked again.
  proxiedRoute("GET /skep/v1/exec/:id/ws", {
    summary: "`POST /exec/:id/start` with a terminal, as a WebSocket",
    isInternal: true,
    role: "operator",
  }),
];
