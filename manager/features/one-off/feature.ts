/** Runs the temporary service of `skep run`. */
import type { Feature } from "../feature.js";
import { checkOneOff } from "./core/check-one-off.js";
import { planOneOff } from "./core/plan-one-off.js";
import { oneOffRoutes } from "./one-off-routes.js";

export const oneOff: Feature = {
  routes: oneOffRoutes,
  planService: planOneOff,
  checkServiceChange: checkOneOff,
};
