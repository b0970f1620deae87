/** The flags of Skep's own settings, from their table, and the labels that they set. */
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import {
  flagNamed,
  isOff,
  type Labels,
  type Setting,
  valueProblem,
} from "../../shared/model/settings/setting.js";
import { withStoredLabels } from "../../shared/settings/core/find-setting.js";
import { SETTINGS } from "../../shared/settings/core/settings.js";
import { BadValueError, UsageError } from "../errors.js";
import { bytes } from "./amounts.js";
import { type CompletionSource, namesOf, words } from "./completion-sources.js";
import { type Flag, type FlagSet, list, single } from "./flag.js";
import { toggle, uint } from "./numbers.js";

type Values = Readonly<Record<string, unknown>>;

interface TextFiles {
  readText(path: string): string;
}

const SERVICE_SETTINGS = withFlags(SETTINGS.filter(({ heading }) => heading.place === "service"));

/** The daemon checks the values of these flags. */
export const SERVICE_SETTING_FLAGS = settingFlags(SERVICE_SETTINGS);

/** @param isChecked whether the command line refuses an invalid value itself */
export function settingFlags(
  settings: readonly Setting[],
  isChecked: (setting: Setting) => boolean = () => false,
): FlagSet {
  const flags: Record<string, Flag<unknown>> = {};
  for (const setting of withFlags(settings)) {
    const { aliases = [], flag: name = "", formerName, heading, summary, syntax } = setting;
    if (syntax.notation === "lines") {
      flags[`${name}-add`] = list(summary);
      flags[`${name}-rm`] = list(`Remove a value of --${name}-add`);
      continue;
    }
    flags[name] = {
      ...valueFlag(setting, isChecked),
      aliases: aliases.map((alias) => flagNamed(heading, alias)),
      formerName: formerName && flagNamed(heading, formerName),
    };
  }
  return flags;
}

/** @throws UsageError */
export function withServiceSettings(
  context: TextFiles,
  spec: ServiceSpec,
  flags: Values,
): ServiceSpec {
  return withSettingFlags(context, withStoredLabels(spec), SERVICE_SETTINGS, flags);
}

/**
 * An empty value removes its setting, and a main setting or a switch of 0 removes those of its group.
 * @throws UsageError, BadValueError
 */
export function withSettingFlags<Spec extends { readonly Labels?: Labels }>(
  context: TextFiles,
  spec: Spec,
  settings: readonly Setting[],
  flags: Values,
): Spec {
  const labels = new Map(Object.entries(spec.Labels ?? {}));
  for (const setting of withFlags(settings)) {
    const { flag = "", heading, label, syntax } = setting;
    const switchFlag = heading.switch ? flagNamed(heading, heading.switch) : heading.flagPrefix;
    const isGroupOff = flags[switchFlag ?? ""] === 0;
    const text =
      syntax.notation === "lines"
        ? editedLines(flag, labels.get(label), flags)
        : labelText(setting, flags[flag]);
    if (text === "" || (isGroupOff && (text === undefined || flag === switchFlag)))
      labels.delete(label);
    else if (text !== undefined)
      labels.set(
        label,
        syntax.notation === "certificates" ? readCertificates(context, text) : text,
      );
  }
  return labels.size === 0 && spec.Labels === undefined
    ? spec
    : { ...spec, Labels: Object.fromEntries(labels) };
}

/** @returns an empty text for a value that removes the setting, and undefined if none is given */
export function labelText(setting: Setting, value: unknown): string | undefined {
  if (value === undefined) return undefined;
  if (isOff(setting, value)) return "";
  return typeof value === "string" ? value : JSON.stringify(value);
}

function withFlags(settings: readonly Setting[]): Setting[] {
  return settings.filter(({ flag, hasOwnNotation }) => flag !== undefined && !hasOwnNotation);
}

function valueFlag(setting: Setting, isChecked: (setting: Setting) => boolean): Flag<unknown> {
  const { default: initial, summary, syntax } = setting;
  if (syntax.notation === "boolean") return toggle(summary);
  if (syntax.notation === "count") return uint(summary);
  if (syntax.notation === "bytes") return bytes(summary);
  const choices = syntax.words ? ` (${syntax.words.map((word) => `"${word}"`).join(", ")})` : "";
  const flag = single(
    "string",
    summary + choices + (initial ? ` (default "${initial}")` : ""),
    (text) => {
      const problem = text !== "" && isChecked(setting) ? valueProblem(setting, text) : undefined;
      if (problem !== undefined) throw new BadValueError(problem);
      return text;
    },
  );
  return { ...flag, completion: completionOf(setting) };
}

function completionOf({ syntax }: Setting): CompletionSource | undefined {
  if (syntax.notation === "certificates") return { kind: "files" };
  return syntax.notation === "secret" ? namesOf("secret") : syntax.words && words(...syntax.words);
}

function editedLines(name: string, text: string | undefined, flags: Values): string {
  const added = (flags[`${name}-add`] ?? []) as string[];
  const removed = (flags[`${name}-rm`] ?? []) as string[];
  if (added.includes("")) throw new UsageError(`--${name}-add needs a value`);
  const before = text?.split("\n") ?? [];
  const unknown = removed.find((line) => !before.includes(line));
  if (unknown !== undefined)
    throw new UsageError(
      `there is no ${name} "${unknown}" (present: ${before.join(", ") || "none"})`,
    );
  const kept = before.filter((line) => !removed.includes(line));
  return [...new Set([...kept, ...added])].filter(Boolean).join("\n");
}

/** A private key is refused, because every viewer can read labels. */
function readCertificates(context: TextFiles, file: string): string {
  const pem = context.readText(file);
  if (pem.includes("BEGIN CERTIFICATE") && !pem.includes("PRIVATE KEY")) return pem;
  throw new UsageError(`${file} must have certificates as PEM, and no private key`);
}
