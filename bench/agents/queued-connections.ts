/**
 * Lets the agents of one process connect a few at a time. Hundreds of handshakes in one event loop all
 * end together, after the manager's timeouts, and are then repeated for ever. Real hosts do not wait
 * for each other's processor.
 */
import { Limiter } from "../../shared/async/limiter.js";
import type { AgentMessage, ManagerMessage } from "../../shared/rpc/dispatcher-messages.js";
import type { ManagerStream } from "../../worker/agent/session.js";

/** From the start of a connection to the manager's first message. */
const CONNECTING_MAX = 16;

const connecting = new Limiter(CONNECTING_MAX);

export function queuedConnection(connect: () => ManagerStream): ManagerStream {
  const cancelled = new AbortController();
  const unsent: AgentMessage[] = [];
  let stream: ManagerStream | undefined;
  async function* receive(): AsyncIterable<ManagerMessage> {
    const { first, messages } = await connecting.run(async () => {
      cancelled.signal.throwIfAborted();
      stream = connect();
      for (const message of unsent.splice(0)) stream.send(message);
      const messages = stream.messages[Symbol.asyncIterator]();
      return { first: await messages.next(), messages };
    }, cancelled.signal);
    for (let next = first; next.done !== true; next = await messages.next()) yield next.value;
  }
  return {
    messages: receive(),
    send: (message) => {
      if (stream !== undefined) stream.send(message);
      else if (message.kind !== "heartbeat") unsent.push(message);
    },
    cancel: () => {
      cancelled.abort();
      stream?.cancel();
    },
  };
}
