/** The repeatable flag `--filter key=value`, sent to the API as `{"key":{"value":true}}`. */
import { BadValueError } from "../errors.js";
import type { Flag, FlagOptions } from "./flag.js";
import { cut } from "./parse-line.js";

export type Filters = Readonly<Record<string, readonly string[]>>;

export function filter(options: FlagOptions = {}): Flag<Filters> {
  return {
    ...options,
    short: "f",
    valueType: "filter",
    summary: "Filter output based on conditions provided",
    parse(input, before = {}) {
      if (input === "") return before;
      const [key, value] = cut(input, "=");
      if (value === undefined)
        throw new BadValueError("bad format of filter (expected name=value)");
      return withFilter(before, key.trim().toLowerCase(), value.trim());
    },
  };
}

export function withFilter(filters: Filters, key: string, value: string): Filters {
  return { ...filters, [key]: [...(filters[key] ?? []), value] };
}

/** Returns undefined if there are no filters, so that the parameter is omitted. */
export function filterQuery(filters: Filters): string | undefined {
  const entries = Object.entries(filters);
  if (entries.length === 0) return undefined;
  const sets = entries.map(([key, values]) => [
    key,
    Object.fromEntries(values.map((value) => [value, true])),
  ]);
  return JSON.stringify(Object.fromEntries(sets));
}
