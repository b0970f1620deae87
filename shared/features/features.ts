/**
 * The shared parts of the features that nothing else builds on. The rest of `shared/` knows them only
 * through this file. What the core reads too, such as routes and volumes, is in `shared/model/` and
 * `shared/docker-api/`.
 */
import type { AutoscalingRoutes } from "./autoscaling/api.js";
import { autoscaling } from "./autoscaling/core/feature.js";
import type { SharedFeature } from "./feature.js";
import type { MonitorRoutes } from "./outside-monitor/api.js";
import { schedules } from "./schedules/core/feature.js";

export const SHARED_FEATURES: readonly SharedFeature[] = [autoscaling, schedules];

export interface FeatureRoutes extends AutoscalingRoutes, MonitorRoutes {}
