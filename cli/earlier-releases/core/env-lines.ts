/**
 * Finds the lines of env files that Skep 0.3.0 read differently. They deserve a warning, because a password that
 * changes with an upgrade would lock a service out of its database.
 */
import type { Assignment, EnvLines } from "../../../shared/core/env-lines.js";

/** The escapes that 0.3.0 did not know. */
const NEWER_ESCAPE = /\\(?:[abfv]|0[0-3][0-7]{2})/;

/** @returns the difference, as the end of a sentence about the value; undefined if there is none */
export function changedReading(
  { text, value = "", quote = "" }: Assignment,
  format: EnvLines["format"],
): string | undefined {
  if (format === "raw") return undefined;
  const written = text.replace(/^[^=:]*[=:]?[ \t]*/, "");
  if (format === "literal")
    return written.trim() === quote + value + quote
      ? undefined
      : "ends before a comment, which Skep 0.3.0 kept (give the comment its own line, or put it within the quotes)";
  if (/^\s/.test(written))
    return "loses unusual white space at its start, which Skep 0.3.0 kept (write it in single quotes to keep it)";
  if (quote === '"' && hasNewerEscape(value))
    return "has an escape that becomes another character, unlike in Skep 0.3.0 (write \\\\ to keep the backslash)";
  return undefined;
}

function hasNewerEscape(value: string): boolean {
  // An escaped backslash begins no escape.
  return value.split("\\\\").some((part) => NEWER_ESCAPE.test(part));
}
