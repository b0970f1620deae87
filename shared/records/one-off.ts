/** The record of a one-off task. Its key is the id of the temporary service. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Text } from "../docker-api/schema.js";

export const OneOffFacts = Type.Object({
  /** The cluster's epoch. A restored state does not know whether the command has run. */
  epoch: Type.Number(),
  /** The slot whose volumes it mounts, such as `db.1`. Its service need not exist. */
  slot: Text,
  /** Absent until the client starts the command. A detached task needs no lease. */
  started: Type.Optional(choice("attached", "detached")),
  /** How often the client has renewed its lease. A count needs no agreement between clocks. */
  renewals: Type.Number(),
  /** Why the cluster has given the task up. */
  failure: Type.Optional(Text),
});
export type OneOffFacts = Static<typeof OneOffFacts>;
