/** A new release is an event, whose action is its outcome. So is a later change of that outcome. */
import type { RecordChange } from "../../../store/records/core/read-records.js";
import type { ClusterEvent } from "./cluster-event.js";

export function releaseEvents({ after, before }: RecordChange): readonly ClusterEvent[] {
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
