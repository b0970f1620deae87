/** Which changes of a service's settings need an administrator, by the roles in the table of settings. */
import { isBackupHelper } from "../../../../shared/model/backup.js";
import {
  backupLabel,
  backupPolicyOf,
  backupSettingsOf,
} from "../../../../shared/model/backup-policy.js";
import type { Service } from "../../../../shared/model/service.js";
import {
  givenText,
  type Labels,
  type Setting,
  valueForAdmins,
} from "../../../../shared/model/settings/setting.js";
import { BACKUP } from "../../../../shared/model/settings/table/backup.js";
import { localVolumes } from "../../../../shared/model/volumes/local-volumes.js";
import { SETTINGS } from "../../../../shared/settings/core/settings.js";
import { volumesNamed } from "../../../scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreView } from "../../../store/core/view.js";

const FOR_ADMINS = SETTINGS.filter(
  ({ heading, role }) => heading.place === "service" && role === "admin",
);

/** @returns why an operator may not change the labels like this; undefined if an operator may */
export function changeForAdmins(
  view: StoreView,
  after: Labels = {},
  before: Labels = {},
): string | undefined {
  for (const setting of FOR_ADMINS) {
    const next = after[setting.label];
    const former = before[setting.label];
    if (next !== former && needsAdmin(setting, [next, former]))
      return `${setting.label} is a setting for administrators`;
  }
  for (const volume of changedPolicies(after, before)) {
    const next = backupSettingsOf(after).get(volume);
    const former = backupSettingsOf(before).get(volume);
    // Unchanged settings count too: frequent or empty backups would displace those that `keep` keeps.
    const setting = BACKUP.settings.find((candidate) =>
      needsAdmin(candidate, [next?.[candidate.name], former?.[candidate.name]]),
    );
    if (setting !== undefined)
      return `${backupLabel(volume, setting.name)} is a setting for administrators, and only they can add, change or remove a policy that has it. Once an administrator has deployed this change, operators can deploy the service while its policy stays the same`;
    if (volume.includes("{{"))
      return `the policy for ${volume} has placeholders, which could name any volume with backups`;
    if (volumesNamed(view, volume).every(({ backups }) => backups.snapshots.length === 0)) continue;
    const hasPolicy = next !== undefined;
    const hadPolicy = backupPolicyOf(before, volume) !== undefined;
    if (hasPolicy && !hadPolicy)
      return `the volume ${volume} has backups, which a new policy could read and delete`;
    if (hadPolicy && !hasPolicy) return `this change would end the backups of the volume ${volume}`;
  }
  return undefined;
}

/** The services that a new or changed policy stops for its backups. */
export function newlyStopped(view: StoreView, after: Labels = {}, before: Labels = {}): Service[] {
  const volumes = new Set(
    changedPolicies(after, before).filter(
      (volume) => backupPolicyOf(after, volume)?.stopMs !== undefined,
    ),
  );
  const isStopped = ({ frame, id }: Service): boolean =>
    !isBackupHelper(frame) &&
    view
      .revisions(id)
      .some(({ template }) => localVolumes(template).some((volume) => volumes.has(volume)));
  return volumes.size === 0 ? [] : view.services().filter(isStopped);
}

/** The volumes whose backup policy is added, changed or removed. */
function changedPolicies(after: Labels, before: Labels): string[] {
  const next = backupSettingsOf(after);
  const former = backupSettingsOf(before);
  const differs = (volume: string, setting: Setting): boolean =>
    givenText(setting, next.get(volume)?.[setting.name]) !==
    givenText(setting, former.get(volume)?.[setting.name]);
  // An invalid policy, which an earlier release has stored, counts as none.
  const wasInEffect = (volume: string): boolean => backupPolicyOf(before, volume) !== undefined;
  return [...new Set([...next.keys(), ...former.keys()])].filter(
    (volume) =>
      next.has(volume) !== wasInEffect(volume) ||
      BACKUP.settings.some((setting) => differs(volume, setting)),
  );
}

function needsAdmin(setting: Setting, texts: readonly (string | undefined)[]): boolean {
  return texts.some((text) => valueForAdmins(setting, text) !== undefined);
}
