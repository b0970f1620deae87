/**
 * The hosts whose directories a slot has used. The key is the slot's name, such as `shop_app.1`, so
 * the record outlasts the service.
 */
import { type Static, Type } from "@sinclair/typebox";

import { Flag, Text } from "../docker-api/schema.js";

export const UsedDirectory = Type.Object({
  path: Text,
  nodeId: Text,
  /** Messages name the host also after its node was removed. */
  hostname: Text,
  isWritten: Flag,
  /** The host had a network file system there. An unmount does not change this. */
  isOnNetwork: Flag,
});
export type UsedDirectory = Static<typeof UsedDirectory>;

export const DirectoriesFacts = Type.Object({
  /** Each path appears once. The path that was added last comes first. */
  directories: Type.Array(UsedDirectory),
  /** The node that a user has chosen for the slot, until a task has started there. */
  chosenNodeId: Type.Optional(Text),
  /** The cluster's epoch at the user's last choice. A choice since the last restore of the state awaits no node. */
  chosenInEpoch: Type.Optional(Type.Integer()),
  /** The slot was on these hosts at that time, so a restored state ignores earlier uses on other hosts. */
  asOfMs: Type.Optional(Type.Number()),
  /** The slot first started in this epoch, when no host had reported files of it. Absent in a state that was never restored. */
  startedInEpoch: Type.Optional(Type.Integer()),
  /** This node has later files than those on which a restored state has started the slot. A user must choose. */
  conflictingNodeId: Type.Optional(Text),
});
export type DirectoriesFacts = Static<typeof DirectoriesFacts>;
