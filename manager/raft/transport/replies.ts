/** Reads the replies on a stream that only this side ends. */
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { RpcStream } from "../../../shared/rpc/rpc-stream.js";

/** Yields the replies, and never returns by itself. @throws the error that ended the stream. */
export async function* repliesOf<Reply>({
  messages,
}: Pick<RpcStream<Reply, never>, "messages">): AsyncGenerator<Reply> {
  yield* messages;
  throw new UnavailableError("the peer ended the stream");
}
