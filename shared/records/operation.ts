/** The record of an operation. Its key is the operation's id. A new leader continues from it. */
import { type Static, Type } from "@sinclair/typebox";

import { Operation } from "../docker-api/operation.js";
import { DeploymentState } from "./deployment.js";
import { WatchState } from "./watch.js";

/** Each kind of operation keeps its state in an optional field of its own. */
export const OperationFacts = Type.Object({
  operation: Operation,
  /** The cluster's epoch when the operation began. */
  epoch: Type.Number(),
  deployment: Type.Optional(DeploymentState),
  watch: Type.Optional(WatchState),
});
export type OperationFacts = Static<typeof OperationFacts>;
