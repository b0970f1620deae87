/** The marks of the volumes that take the place of a Compose file's directories, and the notation of their settings. */

/** Its value is the path for which the volume stands: `./data` in the project, or `/srv/app`. */
export const DIRECTORY_LABEL = "skep.directory";

/** The volume has begun with the files of that path. */
export const SEEDED_LABEL = "skep.directory.seeded";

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
