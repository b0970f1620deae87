/** Handles an agent's messages after its hello: heartbeats and reports. */
import { abortable } from "../../shared/async/signals.js";
import { InvalidArgumentError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { AgentMessage } from "../../shared/rpc/dispatcher-messages.js";
import type { NetworkStatePublisher } from "../networks/state/network-state.js";
import type { AgentConnection } from "./agent-connection.js";
import type { Liveness } from "./liveness/core/liveness.js";
import type { NodeMonitor } from "./liveness/node-monitor.js";
import type { NodeProber } from "./liveness/node-prober.js";
import type { NodeWriter } from "./liveness/node-writer.js";
import type { Publisher } from "./publisher.js";
import type { StatusWriter } from "./status-writer.js";

/** Number of unstored reports per agent after which no further message is read. */
const MAX_UNSTORED_REPORTS = 16;

export interface MessageHandlers {
  readonly clock: Clock;
  readonly liveness: Liveness;
  readonly nodeWriter: NodeWriter;
  readonly prober: NodeProber;
  readonly statusWriter: StatusWriter;
  readonly networkState: Pick<NetworkStatePublisher, "applied">;
  readonly publishers: readonly Publisher[];
  readonly monitor: NodeMonitor;
}

/** Resolves when the agent ends the stream. @throws the reason if the manager ends the session */
export function receiveMessages(
  connection: AgentConnection,
  messages: AsyncIterator<AgentMessage>,
  handlers: MessageHandlers,
): Promise<void> {
  // The signal is watched once per session: a listener per message would cost more than a heartbeat.
  return abortable(handleMessages(connection, messages, handlers), connection.signal);
}

async function handleMessages(
  connection: AgentConnection,
  messages: AsyncIterator<AgentMessage>,
  handlers: MessageHandlers,
): Promise<void> {
  const unstored = new Set<Promise<void>>();
  for (;;) {
    const next = await messages.next();
    connection.signal.throwIfAborted();
    if (next.done === true) return;
    handlers.liveness.messageReceived(connection.nodeId, handlers.clock.nowMs());
    const stored = handleMessage(connection, next.value, handlers);
    if (stored === undefined) continue;
    // Store writes run in the background, so that the heartbeats behind them are read.
    const tracked = stored.catch((error: unknown) => connection.end(error as Error));
    unstored.add(tracked);
    void tracked.then(() => unstored.delete(tracked));
    if (unstored.size >= MAX_UNSTORED_REPORTS) await Promise.race(unstored);
  }
}

/** @returns the write to the store that the message causes, if any */
function handleMessage(
  connection: AgentConnection,
  message: AgentMessage,
  handlers: MessageHandlers,
): Promise<void> | undefined {
  const { nodeId, address } = connection;
  const { clock, liveness, monitor, networkState, nodeWriter, statusWriter } = handlers;
  switch (message.kind) {
    case "heartbeat": {
      const periodMs = monitor.heartbeatPeriodMs(nodeId);
      if (connection.answerHeartbeat(periodMs, liveness.clusterSize) === "answered")
        liveness.periodSent(nodeId, periodMs);
      monitor.heartbeatReceived();
      return undefined;
    }
    case "statuses": {
      const { batch, updates } = message;
      return statusWriter
        .add(nodeId, updates)
        .then(() => connection.sendAndDrain({ kind: "statuses-stored", batch }));
    }
    case "probe-result":
      if (handlers.prober.answered(nodeId, message) === "unreachable") monitor.foundUnreachable();
      return undefined;
    case "description":
      return nodeWriter.register(nodeId, { address, description: message.description });
    case "engine":
      liveness.engineReported(nodeId, message.health, clock.nowMs());
      return undefined;
    case "networks-applied":
      networkState.applied(nodeId, message.sequence, message.busyTaskIds);
      return undefined;
    case "router-report":
      for (const publisher of handlers.publishers) publisher.reported(nodeId, message.report);
      return undefined;
    case "resend-assignments":
      connection.resend();
      return undefined;
    case "hello":
      throw new InvalidArgumentError("hello received twice in a session");
  }
}
