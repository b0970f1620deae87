/** Autoscaling. Its flags and its keys of the Compose file follow from its settings in `shared/`. */
import type { CliFeature } from "../feature.js";

export const autoscaling: CliFeature = {
  examples: [
    [
      "Scale with the load",
      "skep service update --autoscale-min 2 --autoscale-max 10 --autoscale-cpu 60% web",
    ],
  ],
  readReplicaNotes: async (client, services) =>
    (await import("./load-notes.js")).readLoadNotes(client, services),
  explanationLines: async (explained) =>
    (await import("./explanation.js")).autoscalingLines(explained),
};
