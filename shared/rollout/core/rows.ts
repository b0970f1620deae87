/** Rows of a progress display; each keeps its position. */

export interface ProgressRow {
  /** Identifies the row, and is its heading: `overall progress`, `3/6`. */
  readonly id: string;
  readonly text: string;
  /** Progress for the bar; undefined if unknown. */
  readonly done?: { readonly steps: number; readonly of: number };
  /**
   * Printed instead of `text` without a terminal, so that a countdown is printed once and not every
   * second.
   */
  readonly plainText?: string;
}

/** Above this number, tasks are summarized instead of shown one by one. */
export const TASK_ROWS_MAX = 20;

/** Number of distinct errors shown for summarized tasks, most frequent first. */
const REASONS_MAX = 3;
const REASON_WIDTH = 75;

/** Shortens an error to one line of a narrow terminal. */
export function reasonText(reason: string): string {
  const line = reason.replaceAll(/\s*\n\s*/g, " ");
  return line.length > REASON_WIDTH ? `${line.slice(0, REASON_WIDTH - 1)}…` : line;
}

/** Rows with the errors of summarized tasks: `no suitable node (…) (47 tasks)`. */
export function reasonRows(reasons: readonly string[]): ProgressRow[] {
  const counts = new Map<string, number>();
  for (const reason of reasons) counts.set(reason, (counts.get(reason) ?? 0) + 1);
  const frequent = [...counts].toSorted(
    ([reasonA, countA], [reasonB, countB]) => countB - countA || (reasonA < reasonB ? -1 : 1),
  );
  return frequent.slice(0, REASONS_MAX).map(([reason, count], index) => ({
    id: index === 0 ? "waiting" : `waiting (${index + 1})`,
    text: `${reasonText(reason)} (${count} ${count === 1 ? "task" : "tasks"})`,
  }));
}
