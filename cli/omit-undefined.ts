/** Drops undefined properties: the API distinguishes an absent property from an empty one. */
type Present<T> = {
  [Key in keyof T as undefined extends T[Key] ? never : Key]: T[Key];
} & {
  [Key in keyof T as undefined extends T[Key] ? Key : never]?: Exclude<T[Key], undefined>;
};

/** Returns a copy without `undefined` properties. */
export function omitUndefined<T extends object>(fields: T): Present<T> {
  const present = Object.entries(fields).filter(([, value]) => value !== undefined);
  return Object.fromEntries(present) as Present<T>;
}

/** Works like `omitUndefined`, but returns undefined if no property is left. */
export function undefinedIfEmpty<T extends object>(fields: T): Present<T> | undefined {
  const present = omitUndefined(fields);
  return Object.keys(present).length === 0 ? undefined : present;
}
