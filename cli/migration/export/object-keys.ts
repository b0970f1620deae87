/** Keys of networks, volumes, secrets and configs in a stack file. */
import { scopedName } from "../../stacks/specs/stack-names.js";

/** Docker refuses other characters in a key; the name of a volume may have placeholders. */
const REFUSED_IN_KEYS = /[^\w.-]+/g;

export interface ObjectKeys {
  /** The same key for each call with this name, and another one for each other name. */
  keyOf(name: string): string;
  /** What the definition needs so that the object gets its name. */
  nameFor(name: string): { readonly name?: string };
}

/** `shop_front` has the key `front` in the stack `shop`, whose name Docker adds again. */
function objectKeys(stack: string): ObjectKeys {
  const names = new Map<string, string>();
  const prefix = scopedName(stack, "");
  const keyOf = (name: string): string => {
    const short = name.startsWith(prefix) ? name.slice(prefix.length) : name;
    const wanted = short.replace(REFUSED_IN_KEYS, "-");
    for (let count = 1; ; count++) {
      const key = count === 1 ? wanted : `${wanted}-${count}`;
      const holder = names.get(key) ?? name;
      if (holder !== name) continue;
      names.set(key, name);
      return key;
    }
  };
  return {
    keyOf,
    nameFor: (name) => (scopedName(stack, keyOf(name)) === name ? {} : { name }),
  };
}

export interface StackKeys {
  readonly stack: string;
  readonly networks: ObjectKeys;
  readonly volumes: ObjectKeys;
  readonly secrets: ObjectKeys;
  readonly configs: ObjectKeys;
}

export function stackKeys(stack: string): StackKeys {
  return {
    stack,
    networks: objectKeys(stack),
    volumes: objectKeys(stack),
    secrets: objectKeys(stack),
    configs: objectKeys(stack),
  };
}
