/**
 * An engine may answer an upload and hang up before its end. The next write then fails, and Node.js would
 * destroy the socket together with the unread answer.
 */
import { Socket } from "node:net";

type Written = (error?: Error | null) => void;

/** Drops what the engine no longer reads. Reading then yields its answer, or the end of the connection. */
export class EarlyAnswerSocket extends Socket {
  override _write(chunk: unknown, encoding: BufferEncoding, done: Written): void {
    super._write(chunk, encoding, ignoringHangUp(done));
  }

  override _writev(chunks: { chunk: unknown; encoding: BufferEncoding }[], done: Written): void {
    super._writev?.(chunks, ignoringHangUp(done));
  }
}

function ignoringHangUp(done: Written): Written {
  return (error?: NodeJS.ErrnoException | null) =>
    done(error?.code === "EPIPE" || error?.code === "ECONNRESET" ? null : error);
}
