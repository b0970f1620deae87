/** All features. The core imports none of them: `manager.ts` and `skepd` hand it this list. */
import { autoscaling } from "./autoscaling/feature.js";
import { dashboard } from "./dashboard/feature.js";
import { drain } from "./drain/feature.js";
import { drill } from "./drill/feature.js";
import type { Feature } from "./feature.js";
import { images } from "./images/feature.js";
import { notifications } from "./notifications/feature.js";
import { oneOff } from "./one-off/feature.js";
import { outsideMonitor } from "./outside-monitor/feature.js";
import { reboot } from "./reboot/feature.js";
import { routes } from "./routes/feature.js";
import { schedules } from "./schedules/feature.js";
import { stacks } from "./stacks/feature.js";
import { volumes } from "./volumes/feature.js";

export const FEATURES: readonly Feature[] = [
  autoscaling,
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
