/** A restore also takes back what migrations have changed since the backup, while the newer release keeps running. */
import { isMigration } from "../../../../../../shared/model/migration.js";
import { serviceName } from "../../../../../../shared/model/service.js";
import { shortName, stackOf } from "../../../../../../shared/model/stack.js";
import { VolumeIndex } from "../../../../../scheduling/volumes/core/lookup/volume-index.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { volumeOf } from "../copies.js";
import type { Backup } from "./moments.js";

/** Skep cannot know which data a migration changes, so it names all of the stack that ended later. */
export function laterMigrationWarnings(view: StoreView, backups: readonly Backup[]): string[] {
  const atMs = Math.min(...backups.map(({ snapshot }) => snapshot.atMs));
  const users = backups.flatMap(({ key }) =>
    view.index(VolumeIndex).servicesOf(volumeOf(view, key).name),
  );
  const stacks = new Set(users.map(stackOf).filter((stack) => stack !== ""));
  return view
    .services()
    .filter((service) => stacks.has(stackOf(service)) && isMigration(service))
    .filter(({ id }) =>
      view
        .tasksOfService(id)
        .some(({ status, updatedAtMs }) => status.state === "complete" && updatedAtMs > atMs),
    )
    .map((service) => {
      const name = serviceName(service.frame);
      const command = `skep run ${shortName(stackOf(service), name)}`;
      return `migration ${name} ran after this backup. If it changes this data, repeat it after the restore with \`${command}\``;
    });
}
