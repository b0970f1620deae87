/** The key `x-postgres` of a service. Only `skep deploy` reads it. */
import { listOf, mapOf, struct } from "../core/collections.js";
import { ComposeFileError } from "../core/problems.js";
import {
  anything,
  composeOnly,
  parsed,
  path,
  plain,
  refuse,
  type Shape,
  textOrNumber,
  TRUE,
  type ValueOf,
  withShortForm,
} from "../core/shape.js";
import { map, textOf } from "../core/yaml-tree.js";

export const POSTGRES_KEY = "x-postgres";

const settingValue = plain("text, a number, true or false", (value) =>
  value === null ? undefined : String(value),
);

/** Commands of the backup policy have such a name without quotes, and a restore appends `_replaced` to it. */
export const SQL_NAME = /^\w[\w.@-]{0,49}$/;

/** The build gives these words to a shell. */
function word(expected: string, pattern = /^\w[\w.+=:~@-]*$/): Shape<string> {
  return parsed(expected, (text) => {
    if (pattern.test(text)) return text;
    throw new ComposeFileError(expected);
  });
}

const mapping: Shape<unknown> = {
  ...anything,
  expected: "a mapping",
  read: (node, reading) => (node.kind === "map" ? node : refuse(node, reading, "a mapping")),
};

const fields = struct({
  database: word("a name of up to 50 letters, digits and _ . @ -", SQL_NAME),
  settings: mapOf(settingValue),
  setup: path,
  packages: {
    ...listOf(word("the name of a Debian package")),
    expected: "a list of Debian packages",
  },
  locales: { ...listOf(word("a locale such as de_DE.UTF-8")), expected: "a list of locales" },
  patched: textOrNumber,
  patroni: mapping,
  members: { ...mapping, expected: "keys of a service, for the members of PostgreSQL and of etcd" },
});

export type PostgresOptions = ValueOf<typeof fields>;

export const postgres = composeOnly(
  withShortForm(fields, "true or a mapping", (node) =>
    TRUE.test(textOf(node) ?? "") ? map([], node) : undefined,
  ),
);
