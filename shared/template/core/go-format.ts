/** The subset of Go's `fmt.Sprintf` that templates use. */
import { formatValue, plain } from "./values.js";

const VERB = /%([-+ #0]*)(\d*)(?:\.(\d+))?([a-zA-Z%])/g;

/** The maximum width of all values together. Go ignores larger ones too. */
const WIDTH_MAX = 1_000_000;
/** The limit of `toFixed`. */
const DIGITS_MAX = 100;

export function goFormat(format: string, args: readonly unknown[]): string {
  const rest = [...args].reverse();
  let widths = 0;
  return format.replace(
    VERB,
    (_whole, flags: string, width: string, precision: string | undefined, verb: string) => {
      if (verb === "%") return "%";
      if (rest.length === 0) return `%!${verb}(MISSING)`;
      widths += Number(width);
      if (widths > WIDTH_MAX) return "%!(BADWIDTH)";
      const text = formatOne(verb, rest.pop(), flags, precision);
      return flags.includes("-") ? text.padEnd(Number(width)) : padStart(text, width, flags);
    },
  );
}

function padStart(text: string, width: string, flags: string): string {
  return text.padStart(Number(width), flags.includes("0") ? "0" : " ");
}

function formatOne(
  verb: string,
  input: unknown,
  flags: string,
  precision: string | undefined,
): string {
  const value = "dfx".includes(verb) ? plain(input) : input;
  switch (verb) {
    case "q":
      return typeof value === "string" ? JSON.stringify(value) : formatValue(value);
    case "d":
      return typeof value === "number"
        ? signed(String(Math.trunc(value)), flags)
        : mismatch(verb, value);
    case "f":
      return typeof value === "number"
        ? signed(value.toFixed(Math.min(DIGITS_MAX, Number(precision ?? 6))), flags)
        : mismatch(verb, value);
    case "x":
      return typeof value === "number" ? value.toString(16) : utf8Hex(formatValue(value));
    case "t":
      return typeof value === "boolean" ? String(value) : mismatch(verb, value);
    case "s":
    case "v":
      return precision === undefined
        ? formatValue(value)
        : formatValue(value).slice(0, Number(precision));
    default:
      return mismatch(verb, value);
  }
}

/** Two digits for each byte of the text in UTF-8. */
function utf8Hex(text: string): string {
  return encodeURIComponent(text.replace(/\p{Surrogate}/gu, "\u{fffd}")).replace(
    /%([\dA-F]{2})|[^]/g,
    (character, hex: string | undefined) =>
      hex?.toLowerCase() ?? character.charCodeAt(0).toString(16).padStart(2, "0"),
  );
}

function signed(text: string, flags: string): string {
  return flags.includes("+") && !text.startsWith("-") ? `+${text}` : text;
}

/** Go's output for a value that the verb does not support. */
function mismatch(verb: string, value: unknown): string {
  return `%!${verb}(${typeof value}=${formatValue(value)})`;
}
