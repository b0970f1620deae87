/**
 * The ready tasks of a service with a minimum whose nodes are away, or have just returned. The key
 * is the service's id.
 */
import { type Static, Type } from "@sinclair/typebox";

import { Text } from "../docker-api/schema.js";

export const AbsentTasks = Type.Object({
  /** The keys are the ids of the tasks. */
  tasks: Type.Record(Text, Type.Object({ returnedAtMs: Type.Optional(Type.Number()) })),
});
export type AbsentTasks = Static<typeof AbsentTasks>;
