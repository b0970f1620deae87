/** The word for backups that have no problem, in `skep backup ls` and the dashboard. */
import type { BackupStatus } from "../docker-api/backups.js";

export type BackupState = "no policy" | "no backup yet" | "not verified" | "ok";

export function backupState({ HasPolicy, LastGoodAt, PolicyVerified }: BackupStatus): BackupState {
  if (!HasPolicy) return "no policy";
  if (LastGoodAt === undefined) return "no backup yet";
  return PolicyVerified === true ? "ok" : "not verified";
}
