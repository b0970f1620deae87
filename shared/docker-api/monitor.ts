/** The outside monitor, which the leader calls while all is well. It is an extension of Skep. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, struct, Text, Timestamp } from "./schema.js";
import type { WebhookResult } from "./webhook.js";

/** The body of `POST /skep/v1/monitor`. */
export const MonitorRequest = struct({ URL: Text });
export type MonitorRequest = Static<typeof MonitorRequest>;

/** The response to `GET /skep/v1/monitor`. It has no part of the URL, which is a credential. */
export const MonitorStatus = Type.Object({
  /** `pending`: the first call has not ended. `withheld`: a critical problem is open. */
  State: choice("pending", "delivered", "failed", "withheld"),
  /** When this state began. */
  Since: Timestamp,
  /** The status of the last response, why there was none, or the cause of the problem. */
  Message: Text,
});
export type MonitorStatus = Static<typeof MonitorStatus>;

export interface MonitorRoutes {
  "GET /skep/v1/monitor": { response: MonitorStatus };
  "POST /skep/v1/monitor": { body: MonitorRequest; response: undefined };
  "DELETE /skep/v1/monitor": { response: undefined };
  "POST /skep/v1/monitor/test": { response: WebhookResult };
}
