/** The requests about load that the leader sends to this node's container API. */
import {
  type LoadCommandRequest,
  NODE_LOAD_COMMAND_PATH,
  NODE_LOAD_PATH,
  type NodeLoadRequest,
} from "../../shared/features/autoscaling/node-load.js";
import type { JsonRoutes } from "../container-api/container-api.js";
import { LoadReporter, type LoadReporterOptions } from "./load-reporter.js";

export function loadRoutes(options: LoadReporterOptions): JsonRoutes {
  const reporter = new LoadReporter(options);
  return new Map<string, (body: unknown) => Promise<object>>([
    [NODE_LOAD_PATH, (body) => reporter.report(body as NodeLoadRequest)],
    [NODE_LOAD_COMMAND_PATH, (body) => reporter.runCommand(body as LoadCommandRequest)],
  ]);
}
