/** The stored state of the operations that move the volumes of whole nodes. */
import { type Static, Type } from "@sinclair/typebox";

import { Text, TextList } from "../docker-api/schema.js";
import type { NodeId } from "../model/ids.js";

/** The move that a drain or a handover waits for. `to` is the name of a host. */
export const AwaitedMove = Type.Object({ id: Text, key: Text, to: Text });
export type AwaitedMove = Static<typeof AwaitedMove>;

export const HandoverState = Type.Object({
  successorId: Type.Unsafe<NodeId>(Text),
  /** The keys of the volumes whose move has not ended. */
  remaining: TextList,
  failures: TextList,
});
export type HandoverState = Static<typeof HandoverState>;
