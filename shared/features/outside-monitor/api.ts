/** The outside monitor, which the leader calls while all is well. It is an extension of Skep. */
import type { Static } from "@sinclair/typebox";

import { struct, Text } from "../../docker-api/schema.js";
import type { WebhookResult } from "../../docker-api/webhook.js";
import type { MonitorStatus } from "../../records/monitor.js";

/** The body of `POST /skep/v1/monitor`. */
export const MonitorRequest = struct({ URL: Text });
export type MonitorRequest = Static<typeof MonitorRequest>;

export interface MonitorRoutes {
  "GET /skep/v1/monitor": { response: MonitorStatus };
  "POST /skep/v1/monitor": { body: MonitorRequest; response: undefined };
  "DELETE /skep/v1/monitor": { response: undefined };
  "POST /skep/v1/monitor/test": { response: WebhookResult };
}
