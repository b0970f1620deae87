/**
 * Renders tables with aligned columns and Docker's column widths. The last cell of a row is not
 * padded. The lines of a cell are joined into one line.
 */
import { printable } from "../../shared/printable-text.js";

export type Printable = string | number | boolean;

/** The fields of one kind of list, by the names that templates use. */
export interface ListView<Row> {
  readonly fields: Readonly<Record<string, ListField<Row>>>;
  /** Columns of the default table: names of fields, or fields of their own. */
  readonly columns: readonly (string | ListField<Row>)[];
}

export interface ListField<Row> {
  readonly header: string;
  of(row: Row): Printable;
}

const CELL_WIDTH_MIN = 10;
const GAP = 3;

export interface TableMeasures {
  readonly cellWidthMin: number;
  readonly gap: number;
}

export function renderTable(
  texts: readonly (readonly string[])[],
  { cellWidthMin, gap }: TableMeasures = { cellWidthMin: CELL_WIDTH_MIN, gap: GAP },
): string {
  const rows = texts.map((cells) => cells.map(printable));
  const widths: number[] = [];
  for (const row of rows) {
    for (const [column, cell] of row.slice(0, -1).entries()) {
      const width = Math.max(cellWidthMin, displayWidth(cell) + gap);
      widths[column] = Math.max(widths[column] ?? 0, width);
    }
  }
  return rows
    .map((row) => `${row.map((cell, column) => padded(cell, row, column, widths)).join("")}\n`)
    .join("");
}

function padded(
  cell: string,
  row: readonly string[],
  column: number,
  widths: readonly number[],
): string {
  if (column === row.length - 1) return cell;
  return cell + " ".repeat((widths[column] ?? 0) - displayWidth(cell));
}

/** Counts code points; nearly all of them take one cell in a terminal. */
function displayWidth(text: string): number {
  return Array.from(text).length;
}
