/** Jobs that run on a schedule. */
import type { CliFeature } from "../feature.js";

export const schedules: CliFeature = {
  loadServiceCommands: async () => [(await import("./run.js")).runCommand],
  examples: [["Run a scheduled job now, and print its log", "skep service run report"]],
};
