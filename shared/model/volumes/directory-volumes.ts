/** The marks of the volumes that take the place of a Compose file's directories, and the notation of their settings. */
import { STACK_LABEL } from "../stack.js";

/** Its value is the path for which the volume stands: `./data` in the project, or `/srv/app`. */
export const DIRECTORY_LABEL = "skep.directory";

/** The volume has begun with the files of that path. */
export const SEEDED_LABEL = "skep.directory.seeded";

export function seededLabels(stack: string, directory: string): Record<string, string> {
  return { [STACK_LABEL]: stack, [DIRECTORY_LABEL]: directory, [SEEDED_LABEL]: "true" };
}

/** This file in a volume lists its settings as they were last shipped. `merge-settings.sh` maintains it. */
export const SETTINGS_LIST = ".skep-settings";

export interface ListedSetting {
  /** Its path in the volume. */
  readonly path: string;
  readonly sha256: string;
  /** The file stays when it is no longer shipped. */
  readonly isKept: boolean;
}

export function settingLines(settings: readonly ListedSetting[]): string {
  return settings
    .map(({ isKept, path, sha256 }) => `${isKept ? "keep:" : ""}${sha256} ${path}`)
    .join("\n");
}

const KEEP_SUFFIX = ":keep";

/** An entry of the container option `settings`. */
export interface SettingEntry {
  readonly target: string;
  /** The file stays when it is no longer shipped, because another checkout of the project may lack it. */
  readonly isKept: boolean;
}

export function formatSettingEntry({ isKept, target }: SettingEntry): string {
  return isKept ? `${target}${KEEP_SUFFIX}` : target;
}

export function parseSettingEntry(text: string): SettingEntry {
  const isKept = text.endsWith(KEEP_SUFFIX);
  return { target: isKept ? text.slice(0, -KEEP_SUFFIX.length) : text, isKept };
}
