/**
 * Publishes the address of this manager in the replicated state, after a start at another address
 * too.
 */
import { onAbort, pause } from "../../../shared/async/signals.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import { formatHostPort, type HostPort } from "../../../shared/rpc/host-port.js";
import type { LeaderClient } from "../../leader/forward/leader-client.js";
import type { MemberId } from "../../raft/core/member-id.js";
import type { StoreReader, StoreWatcher } from "../../store/store-access.js";
import { JOIN_RAFT, type JoinRaftRequest, type JoinRaftResponse } from "./membership-rpc.js";

export interface PublishAddressOptions {
  readonly store: StoreReader & StoreWatcher;
  readonly link: LeaderClient;
  readonly nodeId: NodeId;
  readonly memberId: MemberId;
  readonly address: HostPort;
  /** Handles the request locally, if this manager leads. */
  readonly join: (request: JoinRaftRequest) => Promise<JoinRaftResponse>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const RETRY_MS = 1_000;

/** Resolves once the address is published, this member was removed, or the signal is aborted. */
export async function publishAddress(
  options: PublishAddressOptions,
  signal: AbortSignal,
): Promise<void> {
  const { clock, join, link, logger, memberId, nodeId, store } = options;
  const { host, port } = options.address;
  const request = { memberId, host, port };
  while (!signal.aborted) {
    const known = store.committed.node(nodeId)?.manager;
    if (known?.memberId === memberId && known.address === formatHostPort(options.address)) return;
    try {
      const handleLocally = (): Promise<JoinRaftResponse> => join(request);
      await link.call({ method: JOIN_RAFT, request, handleLocally, idempotent: "yes" });
      return;
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      if (error.code === "member-removed") return;
      logger.warn({ reason: error.message }, "the address of this manager is not published yet");
    }
    await pause(clock, RETRY_MS, signal);
  }
}

/**
 * The state at the start may be behind the log. A manager that has returned to a former address then
 * finds it published, until the entry with its address in between is applied.
 */
export function correctReplayedAddress(
  options: PublishAddressOptions,
  signal: AbortSignal,
  onFatal: (error: unknown) => void,
): void {
  const watch = options.store.watch(({ events }) => {
    const hasChanged = events.some(({ after, before, type }) => {
      if (type !== "node" || after?.id !== options.nodeId) return false;
      if (before?.manager?.memberId !== options.memberId || after.manager === undefined)
        return false;
      return after.manager.address !== before.manager.address;
    });
    if (!hasChanged) return;
    // The write must not begin while the store applies a command.
    Promise.resolve()
      .then(() => publishAddress(options, signal))
      .catch(onFatal);
  });
  onAbort(signal, () => watch.close());
}
