/** Sizes in bytes, with binary units. */

export const KIB = 2 ** 10;
export const MIB = 2 ** 20;
export const GIB = 2 ** 30;

const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

/** Converts to the largest unit of which there is at least one. The caller rounds the result. */
export function inLargestUnit(bytes: number): { readonly size: number; readonly unit: string } {
  let size = bytes;
  let index = 0;
  while (size >= KIB && index < UNITS.length - 1) {
    size /= KIB;
    index++;
  }
  return { size, unit: UNITS[index] ?? "" };
}
