/** Positions in a log whose lines have their own times, as cursors of Docker's logs name them. */
import type { LogLine } from "../../shared/model/task-log.js";

/** The number of lines with the same time that were already read. */
export interface Position {
  readonly time: string;
  readonly count: number;
}

export function advance(position: Position | undefined, lines: readonly LogLine[]): Position {
  let { time, count } = position ?? { time: "", count: 0 };
  for (const line of lines) {
    count = line.time === time ? count + 1 : 1;
    time = line.time;
  }
  return { time, count };
}

/** @returns a filter for the lines from the position's time on, which drops those that were read */
export function unreadAfter(position: Position | undefined): (line: LogLine) => boolean {
  let skipped = 0;
  return ({ time }) =>
    position === undefined || time !== position.time || ++skipped > position.count;
}

export function formatCursor({ time, count }: Position): string {
  return `${time}+${count}`;
}

export function parseCursor(cursor: string): Position {
  const [time = "", count] = cursor.split("+");
  return { time, count: Number(count) };
}
