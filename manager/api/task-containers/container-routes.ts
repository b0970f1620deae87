/** The requests about one container. `task-container-handler.ts` passes them to the node of a task. */
import { passedRoute, type Route } from "../route.js";

export const containerRoutes: readonly Route[] = [
  passedRoute("GET /containers/:id/json", { role: "viewer" }),
  passedRoute("GET /containers/:id/logs", { role: "viewer" }),
  passedRoute("GET /containers/:id/stats", { role: "viewer" }),
  passedRoute("GET /containers/:id/top", { role: "viewer" }),

  // Files of a container include its secrets.
  passedRoute("GET /containers/:id/archive", { role: "task-operator" }),
  passedRoute("PUT /containers/:id/archive", { role: "task-operator" }),
  passedRoute("GET /containers/:id/changes", { role: "task-operator" }),
  passedRoute("GET /containers/:id/export", { role: "task-operator" }),

  passedRoute("POST /containers/:id/attach", { role: "task-operator", isRepeatable: true }),
  passedRoute("POST /containers/:id/exec", { role: "task-operator", isRepeatable: true }),
  passedRoute("POST /containers/:id/kill", { role: "task-operator" }),
  passedRoute("POST /containers/:id/resize", { role: "task-operator" }),
  passedRoute("POST /containers/:id/restart", { role: "task-operator" }),
  passedRoute("POST /containers/:id/wait", { role: "task-operator" }),

  passedRoute("POST /skep/v1/containers/:id/connect", {
    summary: "A connection to a port of a task, as for `exec`: `?port=80&protocol=udp`",
    isInternal: true,
    role: "task-operator",
    isRepeatable: true,
  }),
  passedRoute("POST /skep/v1/containers/:id/probe", {
    summary: "Try connections from a task, for `network trace`: `?port=80&addresses=A,B`",
    isInternal: true,
    role: "task-operator",
    isRepeatable: true,
  }),

  passedRoute("GET /exec/:id/json", { role: "task-operator" }),
  passedRoute("POST /exec/:id/resize", { role: "task-operator" }),
  passedRoute("POST /exec/:id/start", { role: "task-operator" }),
  // This route sends `POST /exec/:id/start` as the same client, and that request is checked again.
  passedRoute("GET /skep/v1/exec/:id/ws", {
    summary: "`POST /exec/:id/start` with a terminal, as a WebSocket",
    isInternal: true,
    role: "operator",
  }),
];
