/** Checks the labels of an object against the table of settings, in one pass and with a short result. */
import { MARKS } from "../../model/settings/marks.js";
import {
  COMPOSE_SECTIONS,
  type LabelPlace,
  type Labels,
  taughtLabel,
  valueProblem,
  VOLUME,
} from "../../model/settings/setting.js";
import { shortened } from "../../model/settings/syntax.js";
import { groupOf, respelledSetting, settingOf, similarSetting } from "./find-setting.js";

/** More warnings would hide the other output of a command. */
export const WARNINGS_MAX = 10;

const HOW_TO_LABEL: Partial<Record<LabelPlace, string>> = {
  service: "--label, or deploy.labels in a Compose file",
  container: "--container-label, or labels in a Compose file",
  volume: "volume-label in --mount, or x-shared in a Compose file",
  cluster: "skep router update",
  node: "skep node update --label-add KEY=VALUE NODE",
};

/** Why the labels are refused: the first invalid value, or a name that its group does not have. */
export function labelsProblem(place: LabelPlace, labels: Labels = {}): string | undefined {
  for (const label of Object.keys(labels)) {
    const group = groupOf(label);
    if (group?.place !== place) continue;
    const setting = settingOf(label);
    // The prefix alone may be a label that Skep sets itself, such as `skep.backup`.
    const isBelowPrefix = !group.labelPrefix.startsWith(label);
    if (setting === undefined && group.unknown === "refused" && isBelowPrefix)
      return `unknown label ${shortened(label)}: ${advice(place, label)}`;
    // A spec may name thousands of volumes. Their values are checked once their number is accepted.
    if (setting === undefined || group.labelPrefix.endsWith(VOLUME)) continue;
    const problem = valueProblem(setting, labels[label]);
    if (problem !== undefined) return `invalid label ${taughtLabel(setting)}: ${problem}`;
  }
  return undefined;
}

/** A sentence for each label that looks like a setting and has no effect, with the right form. */
export function labelWarnings(place: LabelPlace, labels: Labels = {}): string[] {
  const ignored = Object.keys(labels).filter((label) => isIgnored(place, label));
  const more = ignored.length - WARNINGS_MAX;
  const owner = place === "service" ? "" : ` of ${anyOf(place)}`;
  return [
    ...ignored
      .slice(0, WARNINGS_MAX)
      .map((label) => `the label ${printable(label)}${owner} is ignored: ${advice(place, label)}.`),
    ...(more > 0 ? [`the same applies to ${more} more.`] : []),
  ];
}

/** Collects the warnings of several objects, each with its name, until one reaches the limit. */
export function namedLabelWarnings(
  place: LabelPlace,
  objects: readonly { readonly Name?: string; readonly Labels?: Labels | undefined }[],
): string[] {
  const warnings: string[] = [];
  for (const { Labels: labels, Name = "" } of objects) {
    if (warnings.length >= WARNINGS_MAX) break;
    warnings.push(...labelWarnings(place, labels).map((text) => `${Name}: ${text}`));
  }
  return warnings;
}

function isIgnored(place: LabelPlace, label: string): boolean {
  if (/^skep\./i.test(label) || groupOf(label) !== undefined)
    return settingOf(label)?.heading.place !== place && !MARKS[place].includes(label);
  return respelledSetting(label) !== undefined;
}

function advice(place: LabelPlace, label: string): string {
  const similar = settingOf(label) ?? similarSetting(label);
  const group = similar?.heading ?? groupOf(label);
  const unknown = "this release of Skep has no such setting";
  if (group === undefined) return unknown;
  const form = similar
    ? `write ${taughtLabel(similar)}`
    : `${unknown}; use one of ${groupOf(label)?.settings.map(taughtLabel).join(", ") ?? ""}`;
  if (group.place === place) return form;
  const { compose } = group;
  const key = compose ? `, or the key ${COMPOSE_SECTIONS[compose.section]}.${compose.key}` : "";
  return `${form} as a label of the ${group.place} (${HOW_TO_LABEL[group.place] ?? "--label"})${key}`;
}

function anyOf(place: LabelPlace): string {
  return place === "cluster" ? "the cluster" : `a ${place}`;
}

/** Docker's command line prints a warning as it is, also for a label that another user has set. */
function printable(label: string): string {
  return shortened(label).replaceAll(/\p{C}/gu, "?");
}
