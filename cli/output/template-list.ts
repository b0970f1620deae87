/**
 * Renders lists through a Go template: `--format 'table {{.ID}}\t{{.Name}}'`, `'{{.Name}}'`,
 * `json`.
 */
import { printable } from "../../shared/printable-text.js";
import { asJson, TEXT_FUNCTIONS } from "../../shared/template/core/functions.js";
import { Template } from "../../shared/template/core/template.js";
import { type ListView, type Printable, renderTable } from "./table.js";

const TABLE = "table";

export function renderTemplateList<Row>(
  view: ListView<Row>,
  rows: readonly Row[],
  format: string,
): string {
  const isTable = format.startsWith(TABLE);
  const objects = rows.map((row) => objectOf(view, row, isTable ? "cells" : "exact"));
  if (format === "json") return objects.map((object) => `${rowAsJson(object)}\n`).join("");
  const template = new Template(withEscapes(isTable ? format.slice(TABLE.length) : format));
  const texts = objects.map((object) =>
    template.render(object, {
      functions: { json: ([value]) => (value === object ? rowAsJson(object) : asJson(value)) },
    }),
  );
  if (!isTable) return texts.map((text) => `${text}\n`).join("");
  const lines = [headingOf(view, template), ...texts].flatMap((text) => text.split("\n"));
  return renderTable(lines.map((line) => line.split("\t")));
}

/** Trims the format, and expands `\t` and `\n`, which a shell passes on as two characters. */
function withEscapes(format: string): string {
  return format
    .replace(/^ +|(?<! ) +$/g, "")
    .replace(/\\([tn])/g, (_whole, escape) => (escape === "t" ? "\t" : "\n"));
}

/** Docker escapes the characters of HTML in whole rows, and nowhere else. */
function rowAsJson(object: Readonly<Record<string, Printable>>): string {
  return asJson(object).replace(
    /[<>&]/g,
    (character) => `\\u00${character.charCodeAt(0).toString(16)}`,
  );
}

/**
 * Keys are sorted, as Go marshals maps.
 * @param texts with `cells`, line ends and tabs are removed, because they would make false rows and
 * columns
 */
function objectOf<Row>(
  view: ListView<Row>,
  row: Row,
  texts: "cells" | "exact",
): Record<string, Printable> {
  const entries = Object.entries(view.fields).map(([name, field]) => {
    const value = field.of(row);
    return [
      name,
      texts === "cells" && typeof value === "string" ? printable(value) : value,
    ] as const;
  });
  return Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** The header row: the same template, applied to the column names. */
function headingOf<Row>(view: ListView<Row>, template: Template): string {
  const headers = Object.entries(view.fields).map(([name, { header }]) => [name, header]);
  const unchanged = TEXT_FUNCTIONS.map((name) => [name, ([text]: readonly unknown[]) => text]);
  return template.render(Object.fromEntries(headers), {
    functions: Object.fromEntries(unchanged) as Record<
      string,
      (args: readonly unknown[]) => unknown
    >,
  });
}
