/** A copy of a volume in the words of the command line and of the dashboard. */
import type { ClusterVolume } from "../../docker-api/volume.js";

/** As in the names of kept copies, and as restic shows its snapshots. */
const ID_WIDTH = 8;

const UNREACHABLE = { down: "node down", gone: "node gone", missing: "missing" };

export function shortCopyId({ CopyID = "" }: Pick<ClusterVolume, "CopyID">): string {
  return CopyID.slice(0, ID_WIDTH);
}

export function copyState({ Role, Unreachable }: ClusterVolume): string {
  return [Role, Unreachable && UNREACHABLE[Unreachable]].filter(Boolean).join(", ");
}

/** The age of the origin follows these words. */
export function copyOrigin(
  { From = "", Kind, MomentAt }: NonNullable<ClusterVolume["Origin"]>,
  { Hostname, IsSnapshot }: Pick<ClusterVolume, "Hostname" | "IsSnapshot">,
): string {
  if (MomentAt !== undefined) return `taken over from ${From}`;
  const backup = `backup ${From.slice(0, ID_WIDTH)}`.trim();
  const snapshot = `snapshot before release ${From}`;
  return {
    empty: "created empty",
    found: "found",
    archive: "restored from an archive",
    backup: "copied for a backup",
    restore: `restored from ${backup}`,
    recovery: `recovered from ${backup}`,
    release: IsSnapshot === true ? snapshot : `restored from the ${snapshot}, taken`,
    move: From === Hostname ? "converted for a standby" : `moved from ${From}`,
  }[Kind];
}
