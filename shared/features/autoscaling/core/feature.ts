/** Autoscaling: a service's number of replicas follows its load. */
import type { SharedFeature } from "../../feature.js";
import { AUTOSCALE, autoscaleSettings } from "./settings.js";

export const autoscaling: SharedFeature = {
  settings: [AUTOSCALE],
  replicaRange: autoscaleSettings,
};
