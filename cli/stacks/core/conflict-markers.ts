/** Finds the markers that Git, and `skep add --update` of 0.5.0, leave around a conflict. */

/** `=======` is not matched, because it also underlines headings. */
const MARKER = /^(<{7}|>{7})(\s|$)/;

export const UNRESOLVED_CONFLICT =
  "a conflict is not resolved: keep the lines that you want, and remove the markers <<<<<<<, ======= and >>>>>>>";

/** @returns the number of the first line with a marker, counted from 1 */
export function conflictLine(text: string): number | undefined {
  const index = text.split("\n").findIndex((line) => MARKER.test(line));
  return index < 0 ? undefined : index + 1;
}
