/** Compares two JSON values; one line per changed path: `ContainerSpec.Image: a → b`. */
import { canonicalText } from "./model/stable-hash.js";

/** A longer path is not followed, because it would be repeated for each value below it. */
const PATH_LENGTH_MAX = 200;

type Leaves = ReadonlyMap<string, string>;

export function differences(before: unknown, after: unknown): string[] {
  const entryText = entryTexts();
  const old = leavesOf(before, entryText);
  const now = leavesOf(after, entryText);
  const paths = [...new Set([...old.keys(), ...now.keys()])].sort();
  return paths.flatMap((path) => lineOf(path, old.get(path), now.get(path)));
}

function lineOf(path: string, before: string | undefined, after: string | undefined): string[] {
  if (before === after) return [];
  if (before === undefined) return [`+ ${shown(path, after)}`];
  if (after === undefined) return [`- ${shown(path, before)}`];
  return [`~ ${path}: ${before} → ${after}`];
}

/** The path of a list entry already contains its value. */
function shown(path: string, value = ""): string {
  return value === "" ? path : `${path}: ${value}`;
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
function leavesOf(root: unknown, entryText: (entry: unknown) => string): Leaves {
  const leaves = new Map<string, string>();
  const collect = (value: unknown, path: string): void => {
    if (path.length > PATH_LENGTH_MAX) {
      leaves.set(path, entryText(value));
    } else if (Array.isArray(value)) {
      if (isCommandLine(path)) leaves.set(path, JSON.stringify(value));
      else for (const entry of value) leaves.set(`${path}[${entryText(entry)}]`, "");
    } else if (typeof value === "object" && value !== null) {
      for (const [name, part] of Object.entries(value)) {
        collect(part, path === "" ? name : `${path}.${name}`);
      }
    } else {
      leaves.set(path, textOf(value));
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
