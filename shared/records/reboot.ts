/** The record of an unfinished `skep cluster reboot`. A cluster has at most one. */
import { type Static, Type } from "@sinclair/typebox";

import { RebootProgress } from "../docker-api/maintenance.js";
import { Text, Uint64 } from "../docker-api/schema.js";

export const REBOOT_KEY = "cluster";

export const RebootFacts = Type.Object({
  /** The only client that may change the record; empty once it has stopped. */
  holder: Text,
  /** A count needs no agreement between clocks. */
  renewals: Uint64,
  progress: RebootProgress,
});
export type RebootFacts = Static<typeof RebootFacts>;
