/**
 * The fields of a spec that may hold a password, and are shown only on request. The field decides, and
 * not the value: a rollback and a history do not know which values once came from `.env`.
 */
import type { Difference } from "./docker-api/stack-plan.js";
import { MAP_FIELDS } from "./model/comparable-spec.js";
import { settingOf } from "./model/settings/find-setting.js";
import { MARKS } from "./model/settings/marks.js";

const LABEL = /^(?:TaskTemplate\.)?(?:ContainerSpec\.)?Labels\.(.*)$/s;
const FREE_TEXT = /(?:^|\.)(?:(?:Command|Args|Healthcheck\.Test)$|LogDriver\.Options\.)/;
const VARIABLES = /(?:^|\.)Env$/;
/** The options of a volume's driver have the login for a share. */
const LISTS_WITH_OPTIONS = /(?:^|\.)(?:Mounts|Networks)$/;
/** A list entry `NAME: value`, written for `NAME=value`, has its value in its name. */
const VALUE_IN_NAME = /[:\s].*/s;

/** @returns the place of the difference without such a value; undefined if it has none */
export function placeWithoutValue({ Entry, Path }: Difference): string | undefined {
  const label = LABEL.exec(Path)?.[1];
  const isHidden = label === undefined ? FREE_TEXT.test(Path) : !isPublicLabel(label);
  if (isHidden) return `${Path.replace(VALUE_IN_NAME, "")}: (hidden)`;
  if (Entry === undefined) return undefined;
  if (VARIABLES.test(Path)) {
    const name = Entry.replace(/=.*/s, "");
    return `${Path}[${name.replace(VALUE_IN_NAME, ": (hidden)")}]`;
  }
  if (!LISTS_WITH_OPTIONS.test(Path)) return undefined;
  const entry = JSON.stringify(JSON.parse(Entry), withoutOptionValues);
  return entry === Entry ? undefined : `${Path}[${entry}]`;
}

function isPublicLabel(label: string): boolean {
  const setting = settingOf(label);
  if (setting !== undefined) return setting.syntax.mayHoldSecret !== true;
  const isMark = MARKS.service.includes(label) || MARKS.container.includes(label);
  return isMark || label.startsWith("com.docker.stack.");
}

function withoutOptionValues(field: string, value: unknown): unknown {
  if (!MAP_FIELDS.has(field) || value === null || Array.isArray(value)) return value;
  const entries = Object.entries(value as Readonly<Record<string, string>>);
  return Object.fromEntries(
    entries.map(([key, text]) => [
      key.replace(VALUE_IN_NAME, ""),
      isPublicLabel(key) ? text : "(hidden)",
    ]),
  );
}
