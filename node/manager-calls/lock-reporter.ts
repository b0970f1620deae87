/**
 * Tells the other managers that this one is locked, so that their users see why it is missing. Without
 * its private key it cannot call them as a node of the cluster.
 */
import { pause } from "../../shared/async/signals.js";
import { ClusterError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import { REPORT_LOCKED } from "../../shared/rpc/ca-rpc.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import type { NodeIdentity } from "../identity/identity.js";

const PERIOD_MS = 5_000;

export interface LockReporterOptions {
  readonly identity: NodeIdentity;
  /** `host:port` of the known managers. */
  readonly managers: () => readonly string[];
  readonly clock: Clock;
}

/** Reports until it is aborted. Managers that are away or have an earlier release are skipped. */
export async function reportLocked(
  { clock, identity, managers }: LockReporterOptions,
  signal: AbortSignal,
): Promise<void> {
  const { nodeId } = identity.node;
  const trust = { kind: "root", rootPem: identity.rootPem } as const;
  const report = async (address: string): Promise<void> => {
    const client = new RpcClient({ address, trust, clock });
    try {
      await client.call(REPORT_LOCKED, { nodeId }, { signal });
    } catch (error) {
      if (!(error instanceof ClusterError) && !signal.aborted) throw error;
    } finally {
      client.close();
    }
  };
  while (!signal.aborted) {
    await Promise.all(managers().map(report));
    await pause(clock, PERIOD_MS, signal);
  }
}
