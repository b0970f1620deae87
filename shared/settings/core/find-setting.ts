/** Finds the setting that a label stands for, or was probably meant to. */
import {
  type Group,
  type Labels,
  type Setting,
  taughtLabel,
  VOLUME,
} from "../../model/settings/setting.js";
import { nearest } from "../../model/similar-word.js";
import { GROUPS, SETTINGS } from "./settings.js";

const BY_LABEL = new Map(
  SETTINGS.flatMap((setting) => {
    const others = (setting.aliases ?? []).map((name) => `${setting.heading.labelPrefix}.${name}`);
    return [taughtLabel(setting), ...others].map((label) => [label, setting] as const);
  }),
);
const BY_LETTERS = new Map(SETTINGS.map((setting) => [lettersOf(setting.label), setting]));
const BY_PREFIX = new Map(
  GROUPS.map((group) => [group.labelPrefix.replace(`.${VOLUME}`, ""), group]),
);

/** Two words, the name of a volume, which may have dots, and the name of a setting. */
const WITH_VOLUME = /^([^.]+\.[^.]+)\.(?:.*\.)?([^.]*)$/s;
const MISSPELT_PREFIX =
  /^(?:x-|com\.|io\.|org\.)?(?:skep|skepd|skeep|skpe|sekp|ksep|scep|skp|ske)[._/-]|^x-/i;

/** Finds a setting by any spelling of its label. */
export function settingOf(label: string): Setting | undefined {
  if (groupOf(label) === undefined) return undefined;
  return BY_LABEL.get(label) ?? BY_LABEL.get(withAnyVolume(label));
}

/** The group whose prefix the label has. */
export function groupOf(label: string): Group | undefined {
  const end = label.indexOf(".", label.indexOf(".") + 1);
  return BY_PREFIX.get(end < 0 ? label : label.slice(0, end));
}

/** The setting whose label differs only in its case, its separators, or the way it says `skep`. */
export function respelledSetting(label: string): Setting | undefined {
  if (!MISSPELT_PREFIX.test(label)) return undefined;
  const own = label.replace(MISSPELT_PREFIX, "skep.");
  return BY_LETTERS.get(lettersOf(own)) ?? BY_LETTERS.get(lettersOf(withAnyVolume(own)));
}

/**
 * Like `respelledSetting`, but allows for typing errors. It compares with every setting, so call it
 * for few labels.
 */
export function similarSetting(label: string): Setting | undefined {
  const found = [label, withAnyVolume(label)]
    .map((spelling) => nearest(lettersOf(spelling), [...BY_LETTERS.keys()]))
    .find((letters) => letters !== undefined);
  return respelledSetting(label) ?? BY_LETTERS.get(found ?? "");
}

/** The spelling that all releases read. */
export function storedLabel(label: string): string {
  const setting = settingOf(label);
  if (setting?.aliases === undefined) return label;
  return label.slice(0, label.lastIndexOf(".") + 1) + (setting.formerName ?? setting.name);
}

/**
 * Rewrites the labels in their stored spelling. If a spec has both spellings, the other one takes
 * precedence, because an update sends the stored one back unchanged.
 */
export function withStoredLabels<Spec extends { readonly Labels?: Labels }>(spec: Spec): Spec {
  const { Labels: given = {} } = spec;
  const others = Object.keys(given).filter((label) => storedLabel(label) !== label);
  if (others.length === 0) return spec;
  const labels = new Map(Object.entries(given));
  for (const label of others) {
    labels.set(storedLabel(label), given[label] ?? "");
    labels.delete(label);
  }
  return { ...spec, Labels: Object.fromEntries(labels) };
}

function withAnyVolume(label: string): string {
  return label.replace(WITH_VOLUME, `$1.${VOLUME}.$2`);
}

function lettersOf(label: string): string {
  return label.toLowerCase().replaceAll(/[._/\s-]/g, "");
}
