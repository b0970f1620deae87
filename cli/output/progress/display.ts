/**
 * Displays progress rows: redrawn in place in a terminal, as new lines elsewhere, or not at all.
 */
import { printable } from "../../../shared/printable-text.js";
import type { ProgressRow } from "../../../shared/rollout/core/rows.js";
import type { OutputStream } from "../../context.js";
import { writeControls } from "../../printable-output.js";

export interface ProgressDisplay {
  show(rows: readonly ProgressRow[]): void;
  /** Call before other output: later rows are drawn below it. */
  leave(): void;
}

export const NO_DISPLAY: ProgressDisplay = { show: () => undefined, leave: () => undefined };

const BAR_WIDTH = 50;
/** Narrower terminals show no progress bars. */
const COLUMNS_FOR_BARS = 72;

const CLEAR_LINE = "\u001b[2K";
const CLEAR_BELOW = "\u001b[J";

export function createDisplay(stream: OutputStream): ProgressDisplay {
  return stream.isTerminal ? new TerminalDisplay(stream) : new LineDisplay(stream);
}

class TerminalDisplay implements ProgressDisplay {
  readonly #stream: OutputStream;
  #shown: readonly string[] = [];

  constructor(stream: OutputStream) {
    this.#stream = stream;
  }

  show(rows: readonly ProgressRow[]): void {
    const { columns } = this.#stream;
    // Lines must not wrap: the cursor is moved up by the number of rows.
    const lines = rows.map((row) =>
      fitted(printable(`${row.id}: ${row.text}`), barOf(row, columns), columns),
    );
    if (lines.join("\n") === this.#shown.join("\n")) return;
    const up = this.#shown.length === 0 ? "" : `\u001b[${this.#shown.length}A`;
    const drawn = lines.map((line) => `\r${CLEAR_LINE}${line}\n`).join("");
    writeControls(this.#stream, `${up}${drawn}${CLEAR_BELOW}`);
    this.#shown = lines;
  }

  leave(): void {
    this.#shown = [];
  }
}

class LineDisplay implements ProgressDisplay {
  readonly #stream: OutputStream;
  readonly #written = new Map<string, string>();

  constructor(stream: OutputStream) {
    this.#stream = stream;
  }

  show(rows: readonly ProgressRow[]): void {
    for (const { id, text, plainText } of rows) {
      const line = `${id}: ${(plainText ?? text).trimEnd()}`;
      if (text === "" || this.#written.get(id) === line) continue;
      this.#written.set(id, line);
      this.#stream.write(`${line}\n`);
    }
  }

  leave(): void {
    // Lines are never drawn again.
  }
}

function barOf({ done }: ProgressRow, columns: number): string {
  if (done === undefined || columns < COLUMNS_FOR_BARS || done.of === 0) return "";
  const full = Math.min(BAR_WIDTH, Math.floor((done.steps / done.of) * BAR_WIDTH));
  return ` [${"=".repeat(full)}>${" ".repeat(BAR_WIDTH - full)}]`;
}

function fitted(text: string, bar: string, columns: number): string {
  const line = text + bar;
  return line.length < columns ? line : `${line.slice(0, columns - 2)}…`;
}
