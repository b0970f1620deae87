/** Probes between simulated hosts, with as many attempts as real ones. */
import {
  type Probe,
  PROBE_ATTEMPTS,
  PROBE_INTERVAL_MS,
  type Reach,
} from "../../../shared/model/probe.js";
import type { SimCluster } from "./sim-cluster.js";
import type { SimWorker } from "./sim-worker.js";

export async function simulateProbe(
  cluster: SimCluster,
  witness: SimWorker,
  { nodeId }: Probe,
): Promise<Reach> {
  const { process, name, probeLoss } = witness;
  const target = cluster.workers.find((worker) => worker.nodeId === nodeId);
  const reach = { hostAnswers: false, daemonAnswers: false };
  const arrives = (): boolean =>
    cluster.network.isOpen(name, nodeId) &&
    (probeLoss !== "packets" || cluster.random.below(3) > 0);
  for (let left = PROBE_ATTEMPTS; left > 0 && !(reach.hostAnswers && reach.daemonAnswers); left--) {
    reach.hostAnswers ||= arrives();
    reach.daemonAnswers ||= arrives() && target?.process?.state === "awake";
    await new Promise<void>((resolve) => process?.after(PROBE_INTERVAL_MS, resolve));
  }
  return probeLoss === "results" ? new Promise(() => undefined) : reach;
}
