/** Autoscaling on a worker, which answers the leader's questions about its load. */
import {
  type LoadCommandRequest,
  NODE_LOAD_COMMAND_PATH,
  NODE_LOAD_PATH,
  type NodeLoadRequest,
} from "../../shared/features/autoscaling/node-load.js";
import type { WorkerFeature } from "../worker-feature.js";
import { LoadReporter } from "./load-reporter.js";

export const autoscalingOnWorkers: WorkerFeature = {
  nodeRoutes(context) {
    const reporter = new LoadReporter(context);
    return new Map<string, (body: unknown) => Promise<object>>([
      [NODE_LOAD_PATH, (body) => reporter.report(body as NodeLoadRequest)],
      [NODE_LOAD_COMMAND_PATH, (body) => reporter.runCommand(body as LoadCommandRequest)],
    ]);
  },
};
