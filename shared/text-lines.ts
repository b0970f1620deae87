/** This is far more than any event or progress report of an engine. */
const LINE_LENGTH_MAX = 16 * 1024 * 1024;

/**
 * Splits a stream of UTF-8 text into its lines, without their ends. Empty lines are left out, and those
 * that are longer than the limit.
 */
export async function* textLines(
  stream: AsyncIterable<unknown>,
  lengthMax = LINE_LENGTH_MAX,
): AsyncIterable<string> {
  const decoder = new TextDecoder();
  let line = "";
  let isTooLong = false;
  for await (const chunk of stream) {
    const parts = decoder.decode(chunk as Buffer, { stream: true }).split("\n");
    for (const [index, part] of parts.entries()) {
      if (index > 0) {
        if (line !== "") yield line;
        line = "";
        isTooLong = false;
      }
      isTooLong ||= line.length + part.length > lengthMax;
      line = isTooLong ? "" : line + part;
    }
  }
  if (line !== "") yield line;
}
