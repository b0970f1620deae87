/** Gives the simulated hosts pools, between which rounds run and leases are renewed once a second. */
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { COPY_LEASE } from "../../../shared/model/standby/replication.js";
import type { LeaseGrantor } from "../../../shared/standby/lease-grantor.js";
import { MemoryPools } from "../../standbys/memory-pools.js";
import type { SimCluster } from "../cluster/sim-cluster.js";
import type { Content } from "./facts.js";
import type { VolumeHost } from "./volume-host.js";

/** @param grantors the grantor of each manager's last term, by its host */
export function startPools(
  { clock, network }: SimCluster,
  hosts: readonly VolumeHost[],
  grantors: ReadonlyMap<string, LeaseGrantor>,
): void {
  const hostOf = (nodeId: NodeId) => hosts.find(({ worker }) => worker.nodeId === nodeId);
  const isOpen = (from = "", to = ""): boolean =>
    network.isOpen(from, to) && network.isOpen(to, from);
  const pools = new MemoryPools<Content>({
    clock,
    running: () =>
      hosts
        .filter(({ worker }) => worker.process?.state === "awake")
        .map(({ worker }) => worker.nodeId),
    reaches: (from, to) => isOpen(hostOf(from)?.name, hostOf(to)?.name),
    assignmentsOf: (nodeId) => hostOf(nodeId)?.assigned.current,
    contentOf: (nodeId, copyId) =>
      hostOf(nodeId)?.copies.find(({ id, isPooled }) => isPooled && id === copyId)?.content,
    renewAtLeader: (nodeId, leaseIds) => {
      const { name, state } = hostOf(nodeId)?.worker ?? {};
      if (state?.kind !== "connected" || !isOpen(name, state.address)) return [];
      return grantors.get(state.address)?.grant(nodeId, leaseIds) ?? [];
    },
  });
  for (const host of hosts) host.pools = pools;
  const tick = (): void => {
    pools.tick();
    for (const { worker } of hosts) worker.hostChanged();
    clock.after(COPY_LEASE.renewalPeriodMs, tick);
  };
  tick();
}

/** @throws FailedPreconditionError */
export function poolsOf({ pools }: VolumeHost): MemoryPools<Content> {
  if (pools === undefined) throw new FailedPreconditionError("this host has no pool");
  return pools;
}
