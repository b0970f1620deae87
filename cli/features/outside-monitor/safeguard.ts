/** The outside monitor in `skep status`. */
import type { Clock } from "../../../shared/ports/clock.js";
import type { Client } from "../../daemon/client.js";
import { unless } from "../../optional-answer.js";
import type { Safeguard } from "../feature.js";
import { describeMonitor } from "./describe-monitor.js";

export async function readMonitor(client: Client, clock: Clock): Promise<Safeguard> {
  const status = await unless("missing", client.request("GET /skep/v1/monitor"));
  if (status === undefined)
    return { missing: { Kind: "monitor", Message: "An outside monitor: run `skep monitor set`" } };
  return {
    fields: { Monitor: status },
    line: { label: "Outside monitor", text: describeMonitor(status, clock.wallMs()) },
  };
}
