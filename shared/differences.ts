/** Compares two JSON values; one line per changed path: `ContainerSpec.Image: a → b`. */
import type { Difference } from "./docker-api/stack-plan.js";
import { canonicalText } from "./model/stable-hash.js";

/** A longer path is not followed, because it would be repeated for each value below it. */
const PATH_LENGTH_MAX = 200;

type Place = Pick<Difference, "Entry" | "Path">;

interface Leaf {
  readonly place: Place;
  readonly value: string;
}

export function differences(before: unknown, after: unknown): string[] {
  return findDifferences(before, after).map(describeDifference);
}

export function findDifferences(before: unknown, after: unknown): Difference[] {
  const entryText = entryTexts();
  const old = leavesOf(before, entryText);
  const now = leavesOf(after, entryText);
  const all = [...new Map([...old, ...now])].sort(([a], [b]) => (a < b ? -1 : 1));
  return all.flatMap(([key, { place }]) => {
    const [Before, After] = [old.get(key)?.value, now.get(key)?.value];
    if (Before === After) return [];
    return {
      ...place,
      ...(Before !== undefined && { Before }),
      ...(After !== undefined && { After }),
    };
  });
}

export function describeDifference({ After, Before, ...place }: Difference): string {
  if (Before === undefined) return `+ ${shown(place, After)}`;
  if (After === undefined) return `- ${shown(place, Before)}`;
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

/** Lists whose order matters. */
function isCommandLine(path: string): boolean {
  return /(^|\.)(Command|Args|Test)$/.test(path);
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}
