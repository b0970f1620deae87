/** Hosts that cannot apply their network state, and report it. */
import { type Fault, fault } from "../cluster/faults.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import { pick } from "../pick.js";

/** A separate range keeps the runs of the other seeds unchanged. */
export const FIRST_NETWORK_FAULT_SEED = 900_000;
const SEEDS = 100_000;

const FAULTS = [
  fault("the network of a host fails", [2_000, 20_000], (cluster, random) =>
    breakNetworks([pick(random, cluster.workers)]),
  ),
  fault("the networks of all hosts fail", [2_000, 6_000], ({ workers }) => breakNetworks(workers)),
];

export const NETWORK_FAULTS: Readonly<Record<string, Fault>> = Object.fromEntries(
  FAULTS.map((each) => [each.name, each]),
);

export function hasNetworkFaults(seed: number): boolean {
  return seed >= FIRST_NETWORK_FAULT_SEED && seed < FIRST_NETWORK_FAULT_SEED + SEEDS;
}

function breakNetworks(workers: readonly SimWorker[]): () => void {
  for (const { engine } of workers) engine.setNetworkFault({ Cause: "fails", Remedy: "Wait." });
  return () => {
    for (const { engine } of workers) engine.setNetworkFault(undefined);
  };
}
