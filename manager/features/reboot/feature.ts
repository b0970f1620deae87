/** Remembers the progress of `skep cluster reboot`. */
import type { Feature } from "../feature.js";
import { rebootRoutes } from "./reboot-routes.js";

export const reboot: Feature = {
  routes: rebootRoutes,
};
