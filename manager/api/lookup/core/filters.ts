/**
 * The `filters` parameter of list requests: JSON, either `{"name":{"web":true}}` or, from old
 * clients, `{"name":["web"]}`. Values of one key are alternatives; keys must all hold.
 */
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";

export type Filters = ReadonlyMap<string, readonly string[]>;

/**
 * @param known the supported keys; "any" accepts all
 * @throws MalformedRequestError for malformed filters and for keys that are not supported.
 */
export function parseFilters(text: string | undefined, known: readonly string[] | "any"): Filters {
  const filters = new Map<string, readonly string[]>();
  if (text === undefined || text === "") return filters;
  for (const [key, value] of Object.entries(parseObject(text))) {
    if (known !== "any" && !known.includes(key))
      throw new MalformedRequestError(`Invalid filter '${key}'`);
    filters.set(key, valuesOf(value));
  }
  return filters;
}

function parseObject(text: string): object {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw new MalformedRequestError("Invalid filter");
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) {
    throw new MalformedRequestError("Invalid filter");
  }
  return parsed;
}

/** Values mapped to `false` count, too: Docker reads only the keys. */
function valuesOf(value: unknown): readonly string[] {
  if (Array.isArray(value) && value.every((item) => typeof item === "string")) return value;
  if (typeof value === "object" && value !== null && !Array.isArray(value)) {
    if (Object.values(value).every((item) => typeof item === "boolean")) return Object.keys(value);
  }
  throw new MalformedRequestError("Invalid filter");
}

/** A missing filter, or one without values, accepts everything. */
export function passes(filters: Filters, key: string, holds: (value: string) => boolean): boolean {
  const values = filters.get(key) ?? [];
  return values.length === 0 || values.some(holds);
}

/** All labels must match: `zone` (present) or `zone=east` (equal). */
export function passesLabels(
  filters: Filters,
  key: string,
  labels: Readonly<Record<string, string>> = {},
): boolean {
  return (filters.get(key) ?? []).every((filter) => {
    const equals = filter.indexOf("=");
    const name = equals === -1 ? filter : filter.slice(0, equals);
    if (!Object.hasOwn(labels, name)) return false;
    const value = equals === -1 ? "" : filter.slice(equals + 1);
    return value === "" || labels[name] === value;
  });
}

/** @throws MalformedRequestError for a value that is not one of the keywords in `words`. */
export function checkKeywords(filters: Filters, key: string, words: readonly string[]): void {
  for (const value of filters.get(key) ?? []) {
    if (value !== "" && !words.includes(value.toLowerCase())) {
      throw new MalformedRequestError(`Invalid ${key} filter: '${value}'`);
    }
  }
}

/** Compares a keyword whatever its case, and ignores empty values. */
export function passesKeyword(filters: Filters, key: string, word: string): boolean {
  const values = (filters.get(key) ?? []).filter((value) => value !== "");
  return values.length === 0 || values.some((value) => value.toLowerCase() === word);
}
