/** Compares two JSON values; one line per changed path: `ContainerSpec.Image: a → b`. */
import type { Difference } from "./docker-api/stack-plan.js";
import { withHiddenValues } from "./hidden-values.js";
import { canonicalText } from "./model/stable-hash.js";

/** A longer path is not followed, because it would be repeated for each value below it. */
const PATH_LENGTH_MAX = 200;

type Place = Pick<Difference, "Entry" | "Path">;

interface Leaf {
  readonly place: Place;
  readonly value: string;
}

/** Whether the lines have the values that may be passwords. */
export type SecretValues = "hidden" | "shown";

export function differences(
  before: unknown,
  after: unknown,
  values: SecretValues = "hidden",
): string[] {
  return describeDifferences(findDifferences(before, after), values);
}

/**
 * Writes a line for each difference. If values are hidden, a variable that is removed and added
 * again is one line: `~ Env[NAME]`.
 */
export function describeDifferences(all: readonly Difference[], values: SecretValues): string[] {
  const signs = new Map<string, string>();
  for (const difference of all) {
    const line = describeDifference(
      values === "hidden" ? withHiddenValues(difference) : difference,
    );
    const text = line.slice(2);
    const sign = line.charAt(0);
    const earlier = signs.get(text) ?? sign;
    signs.set(text, earlier === sign ? sign : "~");
  }
  return [...signs].map(([text, sign]) => `${sign} ${text}`);
}

export function findDifferences(before: unknown, after: unknown): Difference[] {
  const entryText = entryTexts();
  const old = leavesOf(before, entryText);
  const now = leavesOf(after, entryText);
  const all = [...new Map([...old, ...now])].sort(([a], [b]) => (a < b ? -1 : 1));
  const found: Difference[] = [];
  for (const [key, { place }] of all) {
    const oldValue = old.get(key)?.value;
    const newValue = now.get(key)?.value;
    if (oldValue === newValue) continue;
    found.push({
      ...place,
      ...(oldValue !== undefined && { Before: oldValue }),
      ...(newValue !== undefined && { After: newValue }),
    });
  }
  return found;
}

/** Writes the line for one difference, without hiding any value. */
export function describeDifference({ After, Before, ...place }: Difference): string {
  if (Before === undefined) return `+ ${shown(place, After)}`;
  if (After === undefined) return `- ${shown(place, Before)}`;
  // Two hidden values look the same.
  if (Before === After) return `~ ${shown(place, After)}`;
  return `~ ${shown(place)}: ${Before} → ${After}`;
}

function shown({ Entry, Path }: Place, value = ""): string {
  if (Entry !== undefined) return `${Path}[${Entry}]`;
  return value === "" ? Path : `${Path}: ${value}`;
}

/** Entries that differ only in the order of their keys get the text of the first. */
function entryTexts(): (entry: unknown) => string {
  const texts = new Map<string, string>();
  return (entry) => {
    const key = canonicalText(entry);
    const text = texts.get(key) ?? textOf(entry);
    texts.set(key, text);
    return text;
  };
}

/** Lists are compared as sets, so an inserted entry does not mark the following ones as changed. */
function leavesOf(root: unknown, entryText: (entry: unknown) => string): ReadonlyMap<string, Leaf> {
  const leaves = new Map<string, Leaf>();
  const add = (place: Place, value: string): void =>
    void leaves.set(shown(place), { place, value });
  const collect = (value: unknown, path: string): void => {
    if (path.length > PATH_LENGTH_MAX) {
      add({ Path: path }, entryText(value));
    } else if (Array.isArray(value)) {
      if (isCommandLine(path)) add({ Path: path }, JSON.stringify(value));
      else for (const entry of value) add({ Path: path, Entry: entryText(entry) }, "");
    } else if (typeof value === "object" && value !== null) {
      for (const [name, part] of Object.entries(value)) {
        collect(part, path === "" ? name : `${path}.${name}`);
      }
    } else {
      add({ Path: path }, textOf(value));
    }
  };
  collect(root, "");
  return leaves;
}

/** Whether the list is a command line, whose order matters. */
function isCommandLine(path: string): boolean {
  return /(^|\.)(Command|Args|Test)$/.test(path);
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}
