/**
 * The stored record of an operation, which is work that the leader does in many steps, such as a
 * deployment or a drain. The record's key is the operation's id. A new leader continues from the record.
 */
import { type Static, Type } from "@sinclair/typebox";

import { DrainRequest } from "../docker-api/maintenance.js";
import { Operation } from "../docker-api/operation.js";
import { DeploymentState } from "./deployment.js";
import { AwaitedMove, HandoverState } from "./node-operations.js";
import { ImageChange } from "./router-image.js";
import { RetryState, WatchState } from "./watch.js";

/** Each kind of operation keeps its state in an optional field of its own. */
export const OperationFacts = Type.Object({
  operation: Operation,
  /**
   * The cluster's epoch when the operation began. A restore of the cluster or a forced new cluster
   * begins another epoch, so the leader can tell that the operation belongs to a replaced history.
   */
  epoch: Type.Number(),
  deployment: Type.Optional(DeploymentState),
  /** A watch judges a release after it has gone live. */
  watch: Type.Optional(WatchState),
  /** The watch after an undo has this instead of `watch`, so that a leader of an earlier release leaves it alone. */
  retry: Type.Optional(RetryState),
  /** The request of a drain, with the ids of its nodes. */
  drain: Type.Optional(DrainRequest),
  /** A handover moves the volumes of a node to the node that succeeds it. */
  handover: Type.Optional(HandoverState),
  /** The move of a volume that a drain or a handover waits for. */
  awaitedMove: Type.Optional(AwaitedMove),
  /** The changes of the routers' images that have not succeeded yet. */
  imageChanges: Type.Optional(Type.Array(ImageChange)),
});
export type OperationFacts = Static<typeof OperationFacts>;
