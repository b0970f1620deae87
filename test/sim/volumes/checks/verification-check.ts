/** Backups count as verified only if one was restored, and each policy's first backup gets its verification. */
import {
  firstVerificationMs,
  firstVerificationOf,
} from "../../../../manager/features/volumes/operations/core/backup-log/first-verification.js";
import { allVolumes } from "../../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import type { Backup } from "../facts.js";
import type { World } from "../world.js";

export function checkVerifications(world: World): void {
  const { events } = world;
  const restored: Backup[] = [];
  events.on("verified", (backup) => restored.push(backup));
  events.on("ended", ({ operation, volumes }, { result }) => {
    for (const key of volumes) {
      const { sinceMs = 0, state } = firstVerificationOf(world.view, key) ?? {};
      const isTrue = restored.some(
        (one) => one.key === key && one.quality === "good" && one.snapshot.atMs >= sinceMs,
      );
      if (state === "passed" && !isTrue) world.report("ok means that a backup was restored", key);
      if (operation === "backup" && result === "completed" && state === "failed")
        world.report("each backup is verified until one has passed", key);
    }
  });
  events.on("settled", () => {
    for (const { key } of allVolumes(world.view))
      if (firstVerificationMs(world.view, key) === 0)
        world.report("a due verification takes place", key);
  });
}
