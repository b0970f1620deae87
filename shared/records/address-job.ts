/** What an address job should apply, and what it has applied. The key is the id of its service. */
import { type Static, Type } from "@sinclair/typebox";

import { Text, TextList } from "../docker-api/schema.js";

const PublicRouter = Type.Object({ nodeId: Text, name: Text, addresses: TextList });
export type PublicRouter = Static<typeof PublicRouter>;

/** The routers are ordered by name. */
const Routers = Type.Array(PublicRouter);

const AddressRun = Type.Object({
  number: Type.Number(),
  /** A run has at least one router. */
  routers: Routers,
  revision: Type.Number(),
  /** The cluster's epoch. A restored state does not know what was applied since its backup. */
  epoch: Type.Number(),
  /** The earlier tasks that had not ended when the run began. Each may overwrite its result. */
  unfinishedTasks: TextList,
  /** Counts the runs in a row with the same input, from 1. */
  attempt: Type.Number(),
});
export type AddressRun = Static<typeof AddressRun>;

export const AddressJobFacts = Type.Object({
  wanted: Routers,
  /** When routers have recently left `wanted`. Each time prolongs the wait for their return. */
  removals: Type.Array(Type.Object({ nodeId: Text, atMs: Type.Number() })),
  /** The input of the newest run. The service's schedule has its result. */
  lastRun: Type.Optional(AddressRun),
  /** The newest run that has completed. */
  applied: Type.Optional(
    Type.Object({ run: Type.Number(), routers: Routers, atMs: Type.Number() }),
  ),
});
export type AddressJobFacts = Static<typeof AddressJobFacts>;
