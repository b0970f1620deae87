/** Skep's own keys of a Compose file, from the table of settings. */
import type { ComposeSection, Group, Setting } from "../../../shared/model/settings/setting.js";
import {
  type Notation,
  type Syntax,
  syntaxProblem,
} from "../../../shared/model/settings/syntax.js";
import { nearest } from "../../../shared/model/similar-word.js";
import { GROUPS } from "../../../shared/settings/core/settings.js";
import { type Fields, replacedList, struct } from "../core/collections.js";
import {
  choice,
  count,
  FALSE,
  flag,
  plain,
  type Reading,
  refuse,
  scalarOr,
  type Shape,
  textOrNumber,
  TRUE,
} from "../core/shape.js";
import { map, type YamlNode } from "../core/yaml-tree.js";
import { duration, size } from "./values.js";

/** The values of a group's mapping, by key. */
export type SettingValues = Readonly<Record<string, boolean | number | string | undefined>>;

const textList = replacedList(textOrNumber);

const SHAPES: Partial<Record<Notation, Shape<boolean | number | string>>> = {
  boolean: flag,
  "boolean-or-text": plain("true, false or text", (value) => {
    if (value === null) return undefined;
    if (TRUE.test(String(value))) return "true";
    if (FALSE.test(String(value))) return "false";
    return String(value);
  }),
  bytes: size,
  command: scalarOr(textOrNumber, {
    ...textList,
    valueOf: (node) => JSON.stringify(textList.valueOf(node)),
  }),
  count,
  duration,
  list: scalarOr(textOrNumber, { ...textList, valueOf: (node) => textList.valueOf(node).join() }),
};

/** The groups whose mappings are keys of this section, and need no code of their own. */
export function groupsIn(section: ComposeSection): Group[] {
  return GROUPS.filter(
    ({ compose, settings }) =>
      compose?.section === section && !settings.every((setting) => setting.hasOwnNotation),
  );
}

export function keysOf({ compose }: Group): string[] {
  return [compose?.alias, compose?.key].filter((key) => key !== undefined);
}

export function settingKeys(section: ComposeSection): Fields {
  return Object.fromEntries(
    groupsIn(section).flatMap((group) => keysOf(group).map((key) => [key, groupShape(group)])),
  );
}

/**
 * Accepts a group's mapping, or the value of its main setting alone.
 * @param more further keys of the mapping, which are not settings
 */
export function groupShape(
  { compose, main, settings }: Group,
  more: Fields = {},
): Shape<SettingValues> {
  const fields = Object.fromEntries(
    settings.map((setting) => [setting.key ?? "", shapeOf(setting)]),
  );
  const mapping = withAliases(
    struct({ ...fields, ...more }, refuseKey) as Shape<SettingValues>,
    settings,
  );
  const short = settings.find(({ id }) => id === compose?.short);
  if (short !== undefined) return withShortForm(mapping, short);
  const single = settings.find(({ id }) => id === main);
  if (single === undefined) return mapping;
  const shape = shapeOf(single);
  const valueOf = (node: YamlNode): SettingValues => ({ [single.key ?? ""]: shape.valueOf(node) });
  return scalarOr({ ...shape, valueOf }, mapping);
}

/** The value becomes a mapping before the files are merged, so that a later file can add settings to it. */
function withShortForm<T>(shape: Shape<T>, { key = "" }: Setting): Shape<T> {
  return {
    ...shape,
    read(node, reading) {
      const isShort = node.kind === "scalar" && typeof node.value === "string";
      return shape.read(isShort ? map([[key, node]], node) : node, reading);
    },
  };
}

function refuseKey(
  key: string,
  { at }: YamlNode,
  { path, problems }: Reading,
  known: readonly string[],
): void {
  const similar = nearest(key, known);
  const hint = similar ? ` (did you mean ${similar}?)` : `; use one of ${known.join(", ")}`;
  problems.error(at, `${path}.${key} is not a setting of Skep${hint}`);
}

/** The values are checked once the files are merged, because a later file may replace them. */
function shapeOf({ syntax }: Setting): Shape<boolean | number | string> {
  const { expected, notation, words } = syntax;
  if (words !== undefined) return choice(...words);
  return { ...((notation && SHAPES[notation]) ?? textShape(syntax)), expected };
}

/** Its error advises quotes only if the setting would accept the quoted value. */
function textShape(syntax: Syntax<unknown>): Shape<string> {
  const accepts = (text: string): boolean => syntaxProblem(syntax, text) === undefined;
  return {
    ...textOrNumber,
    read(node, reading) {
      const isText = node.kind === "scalar" && ["number", "string"].includes(typeof node.value);
      if (isText) return textOrNumber.read(node, reading);
      return refuse(node, reading, syntax.expected, accepts);
    },
  };
}

function withAliases<T>(shape: Shape<T>, settings: readonly Setting[]): Shape<T> {
  return {
    ...shape,
    read(node, reading) {
      if (node.kind !== "map") return shape.read(node, reading);
      const spellings = new Map<string, string>();
      const entries = [...node.entries].map(([given, value]) => {
        const key = settings.find(({ aliases }) => aliases?.includes(given))?.key ?? given;
        const other = spellings.get(key);
        if (other !== undefined)
          reading.problems.error(value.at, `${reading.path} has both ${other} and ${given}`);
        spellings.set(key, given);
        return [key, value] as const;
      });
      return shape.read(map(entries, node), reading);
    },
  };
}
