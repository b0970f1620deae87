/** Docker's frames for output without a terminal: stream, three zeros, length, then the text. */
const FRAME_TYPES = { stdout: 1, stderr: 2, error: 3 } as const;
const HEADER_BYTES = 8;

/**
 * A client sends this header with `attach` or the start of an exec instance to have the whole
 * output wrapped in further frames, of which the last is empty. The response repeats the header
 * unless it comes from an earlier release.
 */
export const MARKED_END_HEADER = "x-skep-marked-end";

export function frameHeader(type: keyof typeof FRAME_TYPES, length: number): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header[0] = FRAME_TYPES[type];
  header.writeUInt32BE(length, 4);
  return header;
}

export interface LogFrame {
  /** `error`: a message of the daemon. */
  readonly stream: "stdout" | "stderr" | "error";
  readonly text: Buffer;
}

/** The streams by their number in a header. Number 0 is standard input, which is shown as output. */
const STREAMS = ["stdout", "stdout", "stderr", "error"] as const;

/** @param onCut called if the stream ends within a frame */
export async function* logFrames(
  answer: AsyncIterable<Buffer>,
  onCut?: () => void,
): AsyncIterable<LogFrame> {
  let rest = Buffer.alloc(0);
  for await (const chunk of answer) {
    const data = Buffer.concat([rest, chunk]);
    let at = 0;
    while (data.length >= at + HEADER_BYTES) {
      const end = at + HEADER_BYTES + data.readUInt32BE(at + 4);
      if (end > data.length) break;
      const stream = STREAMS[data[at] ?? 0] ?? "stdout";
      yield { stream, text: data.subarray(at + HEADER_BYTES, end) };
      at = end;
    }
    rest = data.subarray(at);
  }
  if (rest.length > 0) onCut?.();
}
