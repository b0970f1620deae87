/** The arguments and the output of `merge-settings.sh`. */
import {
  type ListedSetting,
  settingLines,
} from "../../../../shared/model/volumes/directory-volumes.js";

export const MERGE_PATHS = { volume: "/volume", shipped: "/shipped" } as const;

/** The script prints this before the path of each file whose new version has not arrived. */
export const KEPT = "kept ";

export interface Setting extends ListedSetting {
  /** Its name in the directory of the shipped files. */
  readonly source: string;
}

export type VolumeShape = "directory" | "file";

/** @param settings with `"unchanged"`, the script only checks the volume */
export function mergeArguments(
  shape: VolumeShape,
  settings: readonly Setting[] | "unchanged",
  { shipped, volume }: Readonly<Record<keyof typeof MERGE_PATHS, string>> = MERGE_PATHS,
): string[] {
  if (settings === "unchanged") return [volume, shipped, shape, "-"];
  return [volume, shipped, shape, settingLines(settings), ...settings.map(({ source }) => source)];
}
