/** The arguments and the output of `merge-settings.sh`. */

export const MERGE_PATHS = { volume: "/volume", shipped: "/shipped" } as const;

/** The script prints this before the path of each file whose new version has not arrived. */
export const KEPT = "kept ";

export interface Setting {
  /** Its path in the volume. */
  readonly path: string;
  /** Its name in the directory of the shipped files. */
  readonly source: string;
  readonly sha256: string;
  /** The file stays when it is no longer shipped. */
  readonly isKept: boolean;
}

export type VolumeShape = "directory" | "file";

/** @param settings with `"unchanged"`, the script only checks the volume */
export function mergeArguments(
  shape: VolumeShape,
  settings: readonly Setting[] | "unchanged",
  { shipped, volume }: Readonly<Record<keyof typeof MERGE_PATHS, string>> = MERGE_PATHS,
): string[] {
  if (settings === "unchanged") return [volume, shipped, shape, "-"];
  const lines = settings.map(
    ({ isKept, path, sha256 }) => `${isKept ? "keep:" : ""}${sha256} ${path}`,
  );
  return [volume, shipped, shape, lines.join("\n"), ...settings.map(({ source }) => source)];
}
