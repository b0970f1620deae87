/** Runs the temporary service of `skep run`. */
import type { Feature } from "../feature.js";
import { oneOffRoutes } from "./one-off-routes.js";

export const oneOff: Feature = {
  routes: oneOffRoutes,
};
