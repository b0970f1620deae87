/** The record of the outside monitor. Its private part is the URL. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Text, Timestamp } from "../docker-api/schema.js";

/** A cluster has at most one monitor. */
export const MONITOR_KEY = "outside";

/** Also the response to `GET /skep/v1/monitor`. It has no part of the URL, which is a credential. */
export const MonitorStatus = Type.Object({
  /** `pending`: the first call has not ended. `withheld`: a critical problem is open. */
  State: choice("pending", "delivered", "failed", "withheld"),
  /** When this state began. */
  Since: Timestamp,
  /** The status of the last response, why there was none, or the cause of the problem. */
  Message: Text,
});
export type MonitorStatus = Static<typeof MonitorStatus>;

export const MonitorFacts = Type.Object({ status: MonitorStatus });
