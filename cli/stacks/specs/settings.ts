/** The labels for Skep's own keys of a service. */
import {
  type ComposeSection,
  type Group,
  isOff,
  type LabelPlace,
  type Setting,
  valueProblem,
} from "../../../shared/model/settings/setting.js";
import { ComposeFileError } from "../core/problems.js";
import type { ComposeService } from "../schema/service.js";
import { groupsIn, keysOf, type SettingValues } from "../schema/settings.js";

/** @throws ComposeFileError */
export function settingLabels(service: ComposeService, place: LabelPlace): Record<string, string> {
  return Object.fromEntries([
    ...labelsIn(place, "service", service),
    ...labelsIn(place, "update", service.deploy?.update_config ?? {}, ["deploy", "update_config"]),
  ]);
}

/**
 * The text of each setting that a group's mapping gives.
 * @param at the path at which errors are reported
 * @throws ComposeFileError
 */
export function settingTexts(
  group: Group,
  given: SettingValues,
  at: readonly string[] = [],
): [Setting, string][] {
  const values = { ...group.compose?.implied, ...given };
  const texts: [Setting, string][] = [];
  for (const setting of group.settings) {
    const { id, key = "", syntax } = setting;
    const value = values[key];
    if (value === undefined && id === group.main)
      throw new ComposeFileError(`${key} is missing: it must be ${syntax.expected}`, ...at);
    if (value === undefined || isOff(setting, value)) continue;
    const problem = valueProblem(setting, String(value));
    if (problem !== undefined) throw new ComposeFileError(`${key}: ${problem}`, ...at);
    texts.push([setting, String(value)]);
  }
  return texts;
}

function labelsIn(
  place: LabelPlace,
  section: ComposeSection,
  mapping: Readonly<Record<string, unknown>>,
  at: readonly string[] = [],
): [string, string][] {
  return groupsIn(section).flatMap((group) => {
    const [key, other] = keysOf(group).filter((spelling) => spelling in mapping);
    if (key === undefined || group.place !== place) return [];
    if (other !== undefined) throw new ComposeFileError(`it has both ${key} and ${other}`, ...at);
    // The cast is safe, because the group's shape has read this value.
    const texts = settingTexts(group, mapping[key] as SettingValues, [...at, key]);
    return texts.map(([{ label }, text]): [string, string] => [label, text]);
  });
}
