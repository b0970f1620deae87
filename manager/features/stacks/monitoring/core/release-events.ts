/** A new release is an event, whose action is its outcome. So is a later change of that outcome. */
import type { ClusterEvent } from "../../../../monitoring/events/core/cluster-event.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import { recordChange } from "../../../../store/records/core/read-records.js";

export function releaseEvents(change: StoreEvent): readonly ClusterEvent[] {
  const { after, before } = recordChange(change) ?? {};
  if (after?.kind !== "release") return [];
  const { release } = after.facts;
  const { By, Message, Outcome, RollbackOf, Source, Stack } = release;
  if (before?.kind === "release" && before.facts.release.Outcome === Outcome) return [];
  const attributes = {
    name: Stack,
    number: String(release.Number),
    ...(By && { by: By.User }),
    ...(Source?.Commit && { commit: Source.Commit }),
    ...(RollbackOf !== undefined && { "rollback-of": String(RollbackOf) }),
    ...(Message && { message: Message }),
  };
  return [{ type: "release", action: Outcome, id: after.uid, attributes, atMs: after.updatedAtMs }];
}
