/** Removes the keys that a dialect ignores from the model, so that no later step has to skip them. */
import type { Dialect, Shape } from "./shape.js";

export function withAppliedKeys<T>(model: T, shape: Shape<T>, dialect: Dialect): T {
  const applied = (value: unknown, keys: Shape<unknown>["keys"]): unknown => {
    if (keys === undefined || typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map((item) => applied(item, keys));
    if (value instanceof Map)
      return new Map([...value].map(([name, item]) => [name, applied(item, keys)]));
    const kept = Object.entries(value).filter(([key]) => keys[key]?.ignoredIn !== dialect);
    return Object.fromEntries(kept.map(([key, item]) => [key, applied(item, keys[key]?.keys)]));
  };
  return applied(model, shape.keys) as T;
}
