/**
 * The difference between two JSON values, whose size follows from what has changed. Parts that both values
 * share by reference are not looked at, and a patched value shares all that the patch leaves alone.
 */
import { PairCache } from "../core/pair-cache.js";

export type Patch =
  | { readonly set: unknown }
  /** `null` removes a field. */
  | { readonly fields: Readonly<Record<string, Patch | null>> }
  | { readonly edits: readonly Edit[] };

/**
 * The edits go through the former list from its start. What is left after the last edit is kept.
 */
type Edit =
  | { readonly keep: number }
  | { readonly drop: number }
  | { readonly add: readonly unknown[] }
  | { readonly change: Patch };

/** Identifies an element of a list. A key that is not unique makes a patch longer, but not wrong. */
export type KeyOf = (element: unknown) => unknown;

type Fields = Readonly<Record<string, unknown>>;

export class Differ {
  readonly #keyOf: KeyOf;
  /**
   * Patches of lists are cached, because many values have the same long lists, which change in the
   * same way.
   */
  readonly #known = new PairCache<object, object, Patch | undefined>();

  constructor(keyOf: KeyOf) {
    this.#keyOf = keyOf;
  }

  /** @returns undefined if the values are equal */
  between(before: unknown, after: unknown): Patch | undefined {
    if (before === after) return undefined;
    if (Array.isArray(before) && Array.isArray(after)) return this.#ofLists(before, after);
    if (!isObject(before) || !isObject(after)) return { set: after };
    const fields: Record<string, Patch | null> = {};
    for (const name of new Set([...Object.keys(before), ...Object.keys(after)])) {
      const former = fieldOf(before, name);
      const next = fieldOf(after, name);
      const patch = next === undefined && former !== undefined ? null : this.between(former, next);
      if (patch !== undefined) setField(fields, name, patch);
    }
    return Object.keys(fields).length === 0 ? undefined : { fields };
  }

  #ofLists(before: readonly unknown[], after: readonly unknown[]): Patch | undefined {
    if (after.length < SHARED_LIST_MIN) return this.#edit(before, after);
    return this.#known.get(after, before, () => this.#edit(before, after));
  }

  #edit(before: readonly unknown[], after: readonly unknown[]): Patch | undefined {
    const edits: Edit[] = [];
    let positions: Map<unknown, number> | undefined;
    let at = 0;
    let kept = 0;
    let added: unknown[] | undefined;
    const append = (edit: Edit): void => {
      if (kept > 0) edits.push({ keep: kept });
      kept = 0;
      edits.push(edit);
    };
    for (const element of after) {
      const key = this.#keyOf(element);
      const isNext =
        at < before.length && (before[at] === element || this.#keyOf(before[at]) === key);
      let position = at;
      if (!isNext) {
        positions ??= new Map(before.map((item, i) => [this.#keyOf(item), i]));
        position = positions.get(key) ?? -1;
      }
      // Edits only move forward, so an element that has moved back is added like a new one.
      if (position < at) {
        if (added === undefined) {
          added = [];
          append({ add: added });
        }
        added.push(element);
        continue;
      }
      added = undefined;
      if (position > at) append({ drop: position - at });
      const change = this.between(before[position], element);
      if (change === undefined) kept++;
      else append({ change });
      at = position + 1;
    }
    if (at < before.length) append({ drop: before.length - at });
    return edits.length === 0 ? undefined : { edits };
  }
}

/** Comparing a shorter list costs less than remembering the result. */
const SHARED_LIST_MIN = 8;

/** @param before the value from which the patch was made; it stays as it is */
export function patched(before: unknown, patch: Patch): unknown {
  if ("set" in patch) return patch.set;
  if ("edits" in patch) return edited(before as readonly unknown[], patch.edits);
  const after = { ...(before as Fields) };
  for (const [name, change] of Object.entries(patch.fields))
    if (change === null) Reflect.deleteProperty(after, name);
    else setField(after, name, patched(fieldOf(after, name), change));
  return after;
}

function edited(before: readonly unknown[], edits: readonly Edit[]): unknown[] {
  let at = 0;
  const parts = edits.map((edit) => {
    if ("add" in edit) return edit.add;
    if ("change" in edit) return [patched(before[at++], edit.change)];
    if ("keep" in edit) {
      const kept = before.slice(at, at + edit.keep);
      at += edit.keep;
      return kept;
    }
    at += edit.drop;
    return [];
  });
  // `concat` is many times as fast as `flat`.
  return ([] as unknown[]).concat(...parts, before.slice(at));
}

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/**
 * Reads only own fields, because users choose the names of labels, such as `constructor` or
 * `__proto__`.
 */
function fieldOf(object: Fields, name: string): unknown {
  return Object.hasOwn(object, name) ? object[name] : undefined;
}

function setField(object: object, name: string, value: unknown): void {
  Object.defineProperty(object, name, {
    value,
    enumerable: true,
    writable: true,
    configurable: true,
  });
}
