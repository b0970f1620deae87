/** How an error of a certificate authority is quoted. */

/** The text is stored, and must fit into the 2,000 characters of an RPC's error. */
const LENGTH_MAX = 1_500;
const CUT_MARK = " … ";

/**
 * The text as one line that is safe for terminals, because it may quote what a foreign server has
 * answered. A text that is too long loses its middle: authorities name the cause or the remedy last.
 */
export function authorityText(text: string): string {
  const line = text.replace(/[^!-~]+/g, " ").trim();
  if (line.length <= LENGTH_MAX) return line;
  const half = LENGTH_MAX / 2;
  return `${line.slice(0, half)}${CUT_MARK}${line.slice(-half)}`;
}
