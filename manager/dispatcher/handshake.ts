/** The start of an agent's session: its first message, and whether this manager may lead it. */
import { abortable } from "../../shared/async/signals.js";
import { InvalidArgumentError, NoLeaderError } from "../../shared/errors/cluster-error.js";
import { compareFences, type Fence } from "../../shared/model/fence.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { AgentMessage } from "../../shared/rpc/dispatcher-messages.js";
import type { StreamPurpose } from "../../shared/rpc/stream-target.js";

/** Timeout for the first message of a stream. */
const HELLO_TIMEOUT_MS = 5_000;

export type Hello = Extract<AgentMessage, { kind: "hello" }>;

/** The streams that the agent's release can open on request. */
export function acceptedStreams({ logs, tunnels, volumes }: Hello): readonly StreamPurpose[] {
  const accepted = { logs, tunnel: tunnels, volume: volumes };
  return (["logs", "tunnel", "volume"] as const).filter(
    (purpose) => accepted[purpose] === "connect",
  );
}

/** @param controller the stream's controller, which is aborted after a timeout */
export async function receiveHello(
  messages: AsyncIterator<AgentMessage>,
  controller: AbortController,
  clock: Clock,
): Promise<Hello> {
  const timer = clock.after(HELLO_TIMEOUT_MS, () => {
    controller.abort(new InvalidArgumentError("no hello received after the stream was opened"));
  });
  try {
    const first = await abortable(messages.next(), controller.signal);
    if (first.done === true || first.value.kind !== "hello") {
      throw new InvalidArgumentError("the first message of a session must be hello");
    }
    return first.value;
  } finally {
    timer.cancel();
  }
}

/**
 * An agent that has seen a later term would reject all messages of this manager: there is a newer
 * leader.
 * @throws NoLeaderError
 */
export function checkFence(seen: Fence, current: Fence): void {
  const order = compareFences({ ...seen, sequence: 0 }, { ...current, sequence: 0 });
  if (order <= 0) return;
  throw new NoLeaderError(
    `the node has seen term ${seen.term} of epoch ${seen.epoch}, this manager leads in term ${current.term} of epoch ${current.epoch}`,
  );
}

/**
 * Whether an agent that has seen `seen` was a node of the same history as `current`: then a node
 * that is missing in the store was removed. Not true for a node that never received an assignment,
 * or one that joined after a restored backup was taken.
 */
export function isSameHistory(seen: Fence, current: Fence): boolean {
  return seen.epoch === current.epoch && seen.sequence <= current.sequence;
}
