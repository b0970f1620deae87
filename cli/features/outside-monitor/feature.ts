/** The outside monitor, which raises an alarm when the cluster stops calling it. */
import type { CliFeature } from "../feature.js";

export const outsideMonitor: CliFeature = {
  groups: [
    {
      kind: "group",
      name: "monitor",
      summary: "Let an outside monitor raise an alarm when the cluster is silent",
      listedAfter: "webhook",
      load: async () => (await import("./commands.js")).MONITOR_COMMANDS,
    },
  ],
  examples: [
    [
      "Call Healthchecks or Uptime Kuma every minute; the command asks for the URL",
      "skep monitor set",
    ],
    ["See why the monitor has raised an alarm", "skep monitor status"],
    ["Check that calls arrive", "skep monitor test"],
    ["Stop the calls", "skep monitor rm"],
  ],
  caveats: {
    "monitor set":
      "Skep sends no alarm to this URL: the monitor must raise the alarm when the calls stop.",
    "webhook create":
      "A cluster without a leader sends nothing, so a webhook does not report that the whole cluster is down (see `skep monitor set`).",
  },
  readSafeguard: async (client, clock) =>
    (await import("./safeguard.js")).readMonitor(client, clock),
};
