/** The record of an operation on a group of volumes. Its key is its id. A new leader continues from it. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Text, TextList } from "../docker-api/schema.js";
import type { NodeId } from "../model/ids.js";

const REQUEST = {
  id: Text,
  /** `revert` returns to kept copies. `set-up` and `list` concern the whole repository. */
  operation: choice("backup", "restore", "verify", "move", "revert", "set-up", "list"),
  /** `recovery`: a restore that the policy began, because the volumes' node is lost. */
  by: choice("user", "schedule", "recovery"),
  startedAtMs: Type.Number(),
};

export const EndedOperation = Type.Object({
  ...REQUEST,
  endedAtMs: Type.Number(),
  result: choice("completed", "failed"),
  message: Text,
});
export type EndedOperation = Static<typeof EndedOperation>;

export const VolumeOperation = Type.Object({
  ...REQUEST,
  epoch: Type.Number(),
  /** The keys of the volumes, or `CLUSTER_BACKUP`. Each is in at most one operation. */
  volumes: TextList,
  /** Where it runs, or puts the volumes. */
  nodeId: Type.Optional(Type.Unsafe<NodeId>(Text)),
  /** What it does now, for users. */
  step: Text,
  progress: Type.Optional(Type.Object({ bytes: Type.Number(), totalBytes: Type.Number() })),
  /** The tasks that mount the current copies of these volumes are stopped. Their nodes have the hold already. */
  stop: Type.Optional(Type.Object({ holdId: Text, volumes: TextList })),
});
export type VolumeOperation = Static<typeof VolumeOperation>;
