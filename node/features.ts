/** All features of the daemon. The cores of the manager and the worker import none of them: `skepd.ts` hands them this list. */
import { autoscaling } from "../manager/features/autoscaling/feature.js";
import { dashboard } from "../manager/features/dashboard/feature.js";
import { drain } from "../manager/features/drain/feature.js";
import { drill } from "../manager/features/drill/feature.js";
import type { Feature } from "../manager/features/feature.js";
import { images } from "../manager/features/images/feature.js";
import { notifications } from "../manager/features/notifications/feature.js";
import { oneOff } from "../manager/features/one-off/feature.js";
import { outsideMonitor } from "../manager/features/outside-monitor/feature.js";
import { reboot } from "../manager/features/reboot/feature.js";
import { routes } from "../manager/features/routes/feature.js";
import { schedules } from "../manager/features/schedules/feature.js";
import { stacks } from "../manager/features/stacks/feature.js";
import { volumes } from "../manager/features/volumes/feature.js";
import { autoscalingOnWorkers } from "../worker/autoscaling/feature.js";
import type { WorkerFeature } from "../worker/worker-feature.js";

export type DaemonFeature = Feature & WorkerFeature;

export const FEATURES: readonly DaemonFeature[] = [
  autoscaling,
  autoscalingOnWorkers,
  dashboard,
  drain,
  drill,
  images,
  notifications,
  oneOff,
  outsideMonitor,
  reboot,
  routes,
  schedules,
  stacks,
  volumes,
];
