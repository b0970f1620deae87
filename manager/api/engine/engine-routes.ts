/**
 * The requests to the host's engine that Skep's clients send, or that need no administrator. The engine
 * gets all other requests too, but only from administrators.
 */
import { proxiedRoute, type Route } from "../route.js";

export const engineRoutes: readonly Route[] = [
  proxiedRoute("GET /events", { role: "viewer" }),
  proxiedRoute("GET /system/df", { role: "viewer" }),
  proxiedRoute("GET /volumes", { role: "viewer" }),
  proxiedRoute("GET /volumes/:id", { role: "viewer" }),
  proxiedRoute("GET /containers/json", { role: "viewer" }),
  proxiedRoute("POST /auth", { role: "operator", isRepeatable: true }),

  proxiedRoute("GET /distribution/*name/json", { role: "viewer" }),
  proxiedRoute("GET /images/json", { role: "viewer" }),
  // The history has the variables of the image and the arguments of its build.
  proxiedRoute("GET /images/*name/history", { role: "operator" }),
  proxiedRoute("GET /images/*name/json", { role: "viewer" }),
];
