/** Orders texts by their UTF-16 code units. Unlike `localeCompare`, this is the same on every host. */
export function compareText(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
