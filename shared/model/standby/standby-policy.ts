/**
 * Whether a volume has a standby. The settings are labels of a service that mounts it,
 * `skep.standby.VOLUME.SETTING`, so that their change replaces no task.
 */
import { type Labels, readSetting, type Setting, VOLUME } from "../settings/setting.js";
import { STANDBY } from "../settings/table/standby.js";

export interface StandbyPolicy {
  /** An older standby is not started without the user. */
  readonly maxAgeMs: number;
}

const PREFIX = STANDBY.labelPrefix.replace(VOLUME, "");
export const DEFAULT_MAX_AGE_MS = STANDBY.read({}).max_age;

/** @param source the name of the volume as the service mounts it, with its placeholders */
export function standbyPolicyOf(
  labels: Labels | undefined,
  source: string,
): StandbyPolicy | undefined {
  if (valueOf(STANDBY.rows.enabled, labels, source) !== true) return undefined;
  return { maxAgeMs: valueOf(STANDBY.rows.max_age, labels, source) ?? DEFAULT_MAX_AGE_MS };
}

/** Whether the volume has opted out, as with `x-standby: false`. */
export function refusesStandby(labels: Labels | undefined, source: string): boolean {
  return valueOf(STANDBY.rows.enabled, labels, source) === false;
}

/** The names of the volumes that the labels have any setting for. A label without a name gives an empty one. */
export function standbySources(labels: Labels = {}): string[] {
  const sources = Object.keys(labels)
    .filter((label) => label.startsWith(PREFIX))
    .map((label) => label.slice(PREFIX.length, label.lastIndexOf(".")));
  return [...new Set(sources)];
}

/** Whether the labels ask for the standby of any volume. */
export function asksForStandby(labels: Labels | undefined): boolean {
  return standbySources(labels).some((source) => standbyPolicyOf(labels, source) !== undefined);
}

export function standbyLabel(source: string, setting: Setting): string {
  return setting.label.replace(VOLUME, () => source);
}

function valueOf<T>(
  setting: Setting<T>,
  labels: Labels | undefined,
  source: string,
): T | undefined {
  const text = labels?.[standbyLabel(source, setting)];
  return text === undefined ? undefined : readSetting(setting, { [setting.label]: text });
}
