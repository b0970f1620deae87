/**
 * Building blocks of readable pages (`inspect --pretty`, `info`): lines with a heading and a value.
 * Lines without a value are omitted.
 */
import { printable } from "../../shared/printable-text.js";

export type PageLine = string | undefined;

/** Returns undefined if there is no value. `heading` includes its colon and padding. */
export function line(heading: string, value: string | number | undefined): PageLine {
  return value === undefined || value === "" ? undefined : `${heading}${value}`;
}

/** Returns a title with its lines, or undefined if there are no lines. */
export function section(title: string, lines: readonly PageLine[]): PageLine {
  const present = lines.filter((text) => text !== undefined);
  return present.length === 0 ? undefined : [title, ...present].join("\n");
}

export function page(lines: readonly PageLine[]): string {
  return `${lines.filter((text) => text !== undefined).join("\n")}\n`;
}

/** ` - key=value`, sorted by key; the separator is omitted for an empty value. */
export function pairLines(
  bullet: string,
  pairs: Readonly<Record<string, string>> | undefined,
  separator = "=",
): string[] {
  return Object.entries(pairs ?? {})
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, value]) => bullet + printable(value === "" ? key : key + separator + value));
}
