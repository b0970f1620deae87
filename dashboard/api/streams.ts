/** Reads the API's endless responses as lines. */

const MULTIPLEXED = "application/vnd.docker.multiplexed-stream";
/**
 * The header of Docker's frames has the stream, three zeros, and the length in its last four bytes.
 */
const HEADER_BYTES = 8;
const LENGTH_OFFSET = 4;

/** The complete lines of each piece that arrives. */
export async function* readLines(response: Response): AsyncIterable<readonly string[]> {
  const isFramed = response.headers.get("content-type") === MULTIPLEXED;
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of isFramed ? withoutFrames(chunksOf(response)) : chunksOf(response)) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    if (lines.length > 0) yield lines;
  }
}

async function* chunksOf({ body }: Response): AsyncIterable<Uint8Array> {
  if (body === null) return;
  const reader = body.getReader();
  for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
}

async function* withoutFrames(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  let data: Uint8Array = new Uint8Array();
  for await (const chunk of chunks) {
    data = concat([data, chunk]);
    const texts: Uint8Array[] = [];
    while (data.length >= HEADER_BYTES) {
      const end =
        HEADER_BYTES + new DataView(data.buffer, data.byteOffset).getUint32(LENGTH_OFFSET);
      if (end > data.length) break;
      texts.push(data.subarray(HEADER_BYTES, end));
      data = data.subarray(end);
    }
    yield concat(texts);
  }
}

function concat(parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}
