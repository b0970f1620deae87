/**
 * The requests to the host's engine that Skep's clients send, or that need no administrator. The engine
 * gets all other requests too, but only from administrators.
 */
import { passedRoute, type Route } from "../route.js";

export const engineRoutes: readonly Route[] = [
  passedRoute("GET /events", { role: "viewer" }),
  passedRoute("GET /system/df", { role: "viewer" }),
  passedRoute("GET /volumes", { role: "viewer" }),
  passedRoute("GET /volumes/:id", { role: "viewer" }),
  passedRoute("GET /containers/json", { role: "viewer" }),
  passedRoute("POST /auth", { role: "operator", isRepeatable: true }),

  passedRoute("GET /distribution/*name/json", { role: "viewer" }),
  passedRoute("GET /images/json", { role: "viewer" }),
  // The history has the variables of the image and the arguments of its build.
  passedRoute("GET /images/*name/history", { role: "operator" }),
  passedRoute("GET /images/*name/json", { role: "viewer" }),
];
