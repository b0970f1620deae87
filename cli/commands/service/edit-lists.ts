/**
 * Adds and removes entries of lists in a spec. An edited list is sorted where its order has no
 * meaning, so that an equivalent list does not restart tasks.
 */
import { toMap } from "../../flags/key-values.js";
import { cut } from "../../flags/parse-line.js";

export interface Edit<T> {
  readonly add?: readonly T[] | undefined;
  readonly remove?: readonly string[] | undefined;
}

/** If neither flag was given, the list keeps its entries and their order. */
function isUnchanged({ add, remove }: Edit<unknown>): boolean {
  return add === undefined && remove === undefined;
}

/** Removes before adding, so that a key can be given a new value. */
export function editMap(
  before: Readonly<Record<string, string>> | undefined,
  edit: Edit<string>,
): Record<string, string> | undefined {
  if (isUnchanged(edit)) return before;
  const removed = new Set(edit.remove);
  const kept = Object.entries(before ?? {}).filter(([key]) => !removed.has(key));
  return { ...Object.fromEntries(kept), ...toMap(edit.add ?? []) };
}

/** Adds before removing: an entry in both lists is removed. */
export function editSet(
  before: readonly string[] | undefined,
  { add = [], remove = [] }: Edit<string>,
): string[] {
  const all = new Set([...(before ?? []), ...add]);
  return [...all].filter((entry) => !remove.includes(entry)).toSorted();
}

/** An added entry replaces the one with the same key in place. */
export function editByKey<T>(
  before: readonly T[] | undefined,
  keyOf: (entry: T) => string,
  { add = [], remove = [] }: Edit<T>,
): T[] {
  const byKey = new Map((before ?? []).map((entry) => [keyOf(entry), entry]));
  for (const key of remove) byKey.delete(key);
  for (const entry of add) byKey.set(keyOf(entry), entry);
  return [...byKey.values()];
}

/** Returns `NAME` for both `NAME=value` and `NAME`. */
export function keyOfPair(pair: string): string {
  return cut(pair, "=")[0];
}

/** The result of `edit`, or undefined if neither of its flags was given. */
export function ifEdited<T, R>(edit: Edit<T>, result: (edit: Edit<T>) => R): R | undefined {
  return isUnchanged(edit) ? undefined : result(edit);
}
