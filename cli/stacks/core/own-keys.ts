/** Recognizes Skep's own keys where they are misspelt or misplaced, and would pass as extensions of other tools. */
import { COMPOSE_SECTIONS } from "../../../shared/model/settings/setting.js";
import { nearest } from "../../../shared/model/similar-word.js";
import { GROUPS } from "../../../shared/settings/core/settings.js";

const OWN_KEYS = GROUPS.map(({ compose }) => compose).filter((compose) => compose !== undefined);

/** @returns the path of the key that was probably meant, such as `volumes.NAME.x-backup` */
export function intendedKey(key: string): string | undefined {
  const word = stemOf(key);
  const own = OWN_KEYS.find((candidate) => resembles(word, stemOf(candidate.key)));
  return own && `${COMPOSE_SECTIONS[own.section]}.${own.key}`;
}

/**
 * A key that is indented too little becomes the name of a service or a volume.
 * @param path such as `volumes.x-backup`
 * @returns the path of the key that was probably meant
 */
export function outdentedKey(path: string): string | undefined {
  const own = OWN_KEYS.find(({ key }) => path === `services.${key}` || path === `volumes.${key}`);
  return own && intendedKey(own.key);
}

/** @returns `timezone` for `time_zone` in `x-schedule`, and any other key unchanged */
export function settingKey(parent: string, key: string): string {
  const group = GROUPS.find(({ compose }) => compose?.key === parent);
  return group?.settings.find(({ aliases }) => aliases?.includes(key))?.key ?? key;
}

function stemOf(key: string): string {
  return key
    .toLowerCase()
    .replace(/^(?:x[_-])?(?:skep[._-])?/, "")
    .replace(/ies$/, "y")
    .replace(/ing$/, "e");
}

/** Two typing errors would turn `route` into `role` or `root`, so only swapped letters may count as two. */
function resembles(word: string, name: string): boolean {
  if (word.startsWith(name)) return true;
  const isSwap =
    word.length === name.length && Array.from(name).every((letter) => word.includes(letter));
  return nearest(word, [name], isSwap ? 2 : 1) !== undefined;
}
