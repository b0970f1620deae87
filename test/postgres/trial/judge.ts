/** Compares the acknowledgements that `writer.py` recorded with what the database has. */
export interface Acknowledgement {
  /** `HOST/HABIT/NUMBER` */
  readonly row: string;
  readonly sentMs: number;
  readonly acknowledgedMs: number;
}

const HABITS = ["steady", "reconnecting"];

/** Leaves out a last line that is still being written. */
export function parseRecord(text: string): Acknowledgement[] {
  return text
    .split("\n")
    .slice(0, -1)
    .map((line) => {
      const [, row, sent, acknowledged] = /^(\S+) (\d+) (\d+)$/.exec(line) ?? [];
      if (row === undefined) throw new Error(`the record of acknowledgements is damaged: ${line}`);
      return { row, sentMs: Number(sent), acknowledgedMs: Number(acknowledged) };
    });
}

/** @param stored read after the record */
export function lostRows(record: readonly Acknowledgement[], stored: readonly string[]): string[] {
  const present = new Set(stored);
  return record.map(({ row }) => row).filter((row) => !present.has(row));
}

/** The writers of these hosts that have sent no acknowledged row since then. */
export function silentWriters(
  record: readonly Acknowledgement[],
  hosts: readonly string[],
  sinceMs: number,
): string[] {
  const recent = record.filter(({ sentMs }) => sentMs >= sinceMs);
  return hosts
    .flatMap((host) => HABITS.map((habit) => `${host}/${habit}`))
    .filter((writer) => !recent.some(({ row }) => row.startsWith(`${writer}/`)));
}

/** The longest time since then that passed before some writer got an acknowledgement. */
export function worstGapMs(record: readonly Acknowledgement[], sinceMs: number): number {
  const times = record
    .map(({ acknowledgedMs }) => acknowledgedMs)
    .filter((ms) => ms >= sinceMs)
    .sort((a, b) => a - b);
  return times.reduce((worst, ms, i) => Math.max(worst, ms - (times[i - 1] ?? sinceMs)), 0);
}
