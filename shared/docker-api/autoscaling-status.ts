/** An autoscaled service, as `GET /skep/v1/autoscaling` and an explanation show it. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Int64, reply, Text, Timestamp } from "./schema.js";

const LoadReading = Type.Object({
  Kind: choice("cpu", "requests", "cmd"),
  /** The sum over all ready tasks: percentages of CPU, requests in flight, or the command's number. */
  Total: Type.Number(),
  /** The part of the total that one task should have. */
  Target: Type.Number(),
});
export type LoadReading = Static<typeof LoadReading>;

const ScalingPoint = reply(
  {
    /** Wall clock of the leader. */
    AtMs: Type.Number(),
    Replicas: Int64,
  },
  {
    /** The number of tasks that the load would have kept at their target. Absent without measurements. */
    Needed: Type.Number(),
  },
);
export type ScalingPoint = Static<typeof ScalingPoint>;

export const AutoscalingStatus = reply(
  {
    ServiceID: Text,
    Min: Int64,
    Max: Int64,
    Replicas: Int64,
    /** One reading for each target, as the mean of the last measurements. Empty if the last one is missing. */
    Load: Type.Array(LoadReading),
    /** Why the service has this number of replicas, as a phrase that can follow a colon. */
    Reason: Text,
    /** Oldest first. */
    Changes: Type.Array(Type.Object({ At: Timestamp, From: Int64, To: Int64, Reason: Text })),
  },
  {
    /** The last hour under this leader, oldest first. Only for a request about one service. */
    Points: Type.Array(ScalingPoint),
  },
);
export type AutoscalingStatus = Static<typeof AutoscalingStatus>;
