/** Reads the header `Range` (RFC 9110 §14). */

/** Both ends are included. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/** @returns `whole` for what a server may ignore, such as several ranges or a malformed one */
export function parseByteRange(
  header: string,
  size: number,
): ByteRange | "whole" | "unsatisfiable" {
  const [, first = "", last = ""] = /^bytes=(\d*)-(\d*)$/i.exec(header) ?? [];
  if (first + last === "" || size === 0) return "whole";
  const start = first === "" ? Math.max(0, size - Number(last)) : Number(first);
  const end = first === "" || last === "" ? Infinity : Number(last);
  if (end < start) return "whole";
  return start < size ? { start, end: Math.min(end, size - 1) } : "unsatisfiable";
}
