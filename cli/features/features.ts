/** The features that nothing else builds on. The rest of `cli/` knows them only through this list, whose order the help follows. */
import { autoscaling } from "./autoscaling/feature.js";
import type { CliFeature } from "./feature.js";
import { outsideMonitor } from "./outside-monitor/feature.js";

export const CLI_FEATURES: readonly CliFeature[] = [autoscaling, outsideMonitor];
