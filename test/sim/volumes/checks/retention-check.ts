/** Retention keeps the last verified backup, and the last backup of content that an empty copy has replaced. */
import { isAutomatic } from "../../../../manager/scheduling/volumes/core/model/operation-kinds.js";
import type { Backup } from "../facts.js";
import type { World } from "../world.js";

export function checkRetention(world: World): void {
  const { events, repository } = world;
  const checkedBy = new Map<Backup, string>();
  const verified = new Set<Backup>();
  events.on("verified", (backup, operationId) => checkedBy.set(backup, operationId));
  events.on("ended", (operation, { id, result }) => {
    // The backup of an automatic verification may expire.
    if (isAutomatic(operation)) return;
    for (const [backup, by] of checkedBy)
      if (by === id && result === "completed") verified.add(backup);
  });
  events.on("forgotten", (backup) => {
    const { content, key, quality, snapshot } = backup;
    const later = repository.backups.filter(
      (other) =>
        other.content.root === content.root &&
        other.snapshot.atMs >= snapshot.atMs &&
        other.quality !== "incomplete",
    );
    const detail = `${snapshot.id} of ${key} was removed`;
    if (quality !== "incomplete" && later.length === 0)
      world.report("only a later backup of the same data displaces one", detail);
    if (
      verified.has(backup) &&
      !later.some((other) => checkedBy.has(other) && other.quality === "good")
    )
      world.report("the last verified backup stays", detail);
  });
}
