/** Delivers the events that need a person to webhooks. */
import type { Feature } from "../feature.js";
import { webhookRoutes } from "./api/webhook-routes.js";

export const notifications: Feature = {
  routes: webhookRoutes,
  loadPart: async () => (await import("./manager-part.js")).createPart,
};
