/**
 * The fields of a spec that may hold a password, and are shown only on request. The field decides, and
 * not the value: a rollback and a history do not know which values once came from `.env`.
 */
import type { Difference } from "./docker-api/stack-plan.js";
import { MAP_FIELDS } from "./model/comparable-spec.js";
import { MARKS } from "./model/settings/marks.js";
import { settingOf } from "./settings/core/find-setting.js";

const LABEL = /^(?:TaskTemplate\.)?(?:ContainerSpec\.)?Labels\.(.*)$/s;
const FREE_TEXT = /(?:^|\.)(?:(?:Command|Args|Healthcheck\.Test)$|LogDriver\.Options\.)/;
const VARIABLES = /(?:^|\.)Env$/;
/** The options of a volume's driver have the login for a share. */
const LISTS_WITH_OPTIONS = /(?:^|\.)(?:Mounts|Networks)$/;
/** .NET separates the sections of a setting by colons, as in `Logging:LogLevel:Default`. */
const SECTIONED_NAME = /^[\w.-]+(?::[\w.-]+)+$/;
const HIDDEN = "(hidden)";

export function withHiddenValues(difference: Difference): Difference {
  const { After, Before, Entry, Path } = difference;
  const label = LABEL.exec(Path)?.[1];
  const isHidden = label === undefined ? FREE_TEXT.test(Path) : !isPublicLabel(label);
  if (isHidden)
    return {
      Path: nameAlone(Path, After || Before),
      ...(Before !== undefined && { Before: HIDDEN }),
      ...(After !== undefined && { After: HIDDEN }),
    };
  if (Entry === undefined) return difference;
  if (VARIABLES.test(Path)) {
    const [written = "", value] = Entry.split(/=(.*)/s);
    const name = nameAlone(written, value);
    return { ...difference, Entry: name === written ? name : `${name}: ${HIDDEN}` };
  }
  if (!LISTS_WITH_OPTIONS.test(Path)) return difference;
  return { ...difference, Entry: JSON.stringify(JSON.parse(Entry), withoutOptionValues) };
}

/**
 * A list entry `NAME: value` or `NAME:value`, written for `NAME=value`, has its value in its name.
 * What looks like its value is then empty, or the padding of base64.
 */
function nameAlone(name: string, value = ""): string {
  const isRealName = SECTIONED_NAME.test(name) && /[^=]/.test(value);
  return isRealName ? name : name.replace(/[:\s].*/s, "");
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
    entries.map(([key, text]) => [nameAlone(key, text), isPublicLabel(key) ? text : HIDDEN]),
  );
}
