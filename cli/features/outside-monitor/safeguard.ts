/** The outside monitor in `skep status`. */
import type { Client } from "../../daemon/client.js";
import { unless } from "../../optional-answer.js";
import { paragraph } from "../../status/problem-text.js";
import type { Safeguard } from "../../status/safeguard.js";
import { describeMonitor } from "./describe-monitor.js";

export async function readMonitor(client: Client): Promise<Safeguard> {
  const status = await unless("missing", client.request("GET /skep/v1/monitor"));
  if (status === undefined)
    return { missing: { Kind: "monitor", Message: "An outside monitor: run `skep monitor set`" } };
  return {
    fields: { Monitor: status },
    lines: (layout) =>
      paragraph("Outside monitor: ", describeMonitor(status, layout.wallMs), layout),
  };
}
