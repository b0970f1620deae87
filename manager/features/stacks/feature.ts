/** Deploys stacks, keeps their releases, and undoes a release that fails. */
import type { Feature } from "../feature.js";
import { stackPlanRoutes } from "./api/plan-route.js";
import { releaseRoutes } from "./api/release-routes.js";

export const stacks: Feature = {
  routes: [...releaseRoutes, ...stackPlanRoutes],
};
