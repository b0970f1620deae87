/** Warnings about volumes that a command for backups leaves out, or does not know. */
import type { BackupStatus } from "../../../shared/docker-api/backups.js";
import { REPLICATED_SUFFIX } from "../../../shared/model/backup.js";
import type { CommandContext } from "../../context.js";
import { unless } from "../../optional-answer.js";
import { printWarnings } from "./follow.js";

/** A Compose file calls the volume `shop_data` just `data`. */
export function warnOfShortNames(
  context: CommandContext,
  given: readonly string[],
  known: readonly BackupStatus[],
): void {
  const withBackups = known.filter(({ HasPolicy, Snapshots }) => HasPolicy || Snapshots.length > 0);
  const names = [...new Set(withBackups.map(({ Name }) => Name.replace(/(?<=.)@.*/, "")))];
  const warnings = given.flatMap((name) => {
    const meant = names.filter((full) => full.endsWith(`_${name}`));
    if (names.includes(name) || meant.length === 0) return [];
    return `no backups of ${name} are known: did you mean ${meant.join(" or ")}?`;
  });
  printWarnings(context, warnings);
}

/** @param keys of the volumes that have a policy */
export async function warnOfLeftOut(
  context: CommandContext,
  keys: readonly string[],
): Promise<void> {
  const copies = (await unless("failed", context.client.request("GET /skep/v1/volumes"))) ?? [];
  const left = copies
    .filter(({ Role = "current", Slot }) => Role === "current" && Slot !== "")
    .filter(
      ({ Name, Key = Name }) => !keys.includes(Key) && !keys.includes(Name + REPLICATED_SUFFIX),
    )
    .map(({ Name }) => Name);
  if (left.length === 0) return;
  printWarnings(context, [
    `these volumes have no policy, and are not backed up: ${[...new Set(left)].join(", ")}. ` +
      'If one needs backups, give it x-backup: { schedule: "@daily" } in the Compose file',
  ]);
}
