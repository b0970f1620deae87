/**
 * Prints lists as tables, as ids only (`--quiet`), or as `--format` requires. The template engine
 * is only loaded for templates.
 */
import type { OutputStream } from "../context.js";
import { text } from "../flags/flag.js";
import { type ListView, renderTable } from "./table.js";

export const LIST_FORMAT_FLAG = text(
  "Format output using a custom template: 'table' (the default), 'table TEMPLATE', 'json', or 'TEMPLATE', where TEMPLATE is a Go template",
);

export interface ListOptions {
  readonly format: string | undefined;
  readonly ids: "only" | "with-columns";
}

export async function printList<Row>(
  stream: OutputStream,
  view: ListView<Row>,
  rows: readonly Row[],
  options: ListOptions,
): Promise<void> {
  const format = options.format ?? "table";
  if (format === "table" && options.ids === "with-columns") {
    stream.write(defaultTable(view, rows));
  } else if (format === "table") {
    stream.write(rows.map((row) => `${String(view.fields["ID"]?.of(row))}\n`).join(""));
  } else {
    const { renderTemplateList } = await import("./template-list.js");
    stream.write(renderTemplateList(view, rows, format));
  }
}

function defaultTable<Row>(view: ListView<Row>, rows: readonly Row[]): string {
  const columns = view.columns
    .map((column) => (typeof column === "string" ? view.fields[column] : column))
    .filter((field) => field !== undefined);
  return renderTable([
    columns.map(({ header }) => header),
    ...rows.map((row) => columns.map((column) => String(column.of(row)))),
  ]);
}
