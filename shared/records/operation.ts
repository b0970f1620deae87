/** The record of an operation. Its key is the operation's id. A new leader continues from it. */
import { type Static, Type } from "@sinclair/typebox";

import { DrainRequest } from "../docker-api/maintenance.js";
import { Operation } from "../docker-api/operation.js";
import { DeploymentState } from "./deployment.js";
import { AwaitedMove, HandoverState } from "./node-operations.js";
import { ImageChange } from "./router-image.js";
import { WatchState } from "./watch.js";

/** Each kind of operation keeps its state in an optional field of its own. */
export const OperationFacts = Type.Object({
  operation: Operation,
  /** The cluster's epoch when the operation began. */
  epoch: Type.Number(),
  deployment: Type.Optional(DeploymentState),
  watch: Type.Optional(WatchState),
  /** The request of a drain, with the ids of its nodes. */
  drain: Type.Optional(DrainRequest),
  handover: Type.Optional(HandoverState),
  awaitedMove: Type.Optional(AwaitedMove),
  /** The changes of the routers' images that have not succeeded yet. */
  imageChanges: Type.Optional(Type.Array(ImageChange)),
});
export type OperationFacts = Static<typeof OperationFacts>;
