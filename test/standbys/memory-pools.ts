/**
 * Pools, rounds and fences in memory, as `shared/model/standby/` specifies them, for tests of the leader's operations.
 * The standby's grantor of leases is the real one.
 */
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import type { ReplicationReport } from "../../shared/docker-api/pool.js";
import { FailedPreconditionError, UnavailableError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import { holderOnStandby } from "../../shared/model/standby/lease-holder.js";
import {
  asMomentOfClones,
  type MomentVolume,
  type NodeMoments,
  type SnapshotName,
} from "../../shared/model/standby/moment.js";
import {
  COPY_LEASE,
  type PoolAssignments,
  type Replication,
} from "../../shared/model/standby/replication.js";
import type { RoundOrder, TakeOverOrder } from "../../shared/model/standby/standby-orders.js";
import type { Clock } from "../../shared/ports/clock.js";
import { LeaseGrantor } from "../../shared/standby/lease-grantor.js";

export interface PoolHosts<Content> {
  readonly clock: Clock;
  /** The nodes whose hosts are switched on. */
  readonly running: () => readonly NodeId[];
  readonly reaches: (from: NodeId, to: NodeId) => boolean;
  readonly assignmentsOf: (nodeId: NodeId) => PoolAssignments | undefined;
  /** Undefined unless the node has that copy in its pool. */
  readonly contentOf: (nodeId: NodeId, copyId: string) => Content | undefined;
  /** @returns the leases that the leader has renewed, if the primary reaches it */
  readonly renewAtLeader: (nodeId: NodeId, leaseIds: readonly string[]) => readonly string[];
}

interface Moment<Content> {
  readonly volumes: readonly (MomentVolume & { readonly content: Content })[];
  readonly takenMs: number;
}

/** A receiver calls its rounds late after this time. */
const LATE_MS = 15_000;

export class MemoryPools<Content> {
  /** The volumes whose first transfer does not end, by key. */
  readonly withheld = new Set<string>();
  readonly #hosts: PoolHosts<Content>;
  readonly #moments = new Map<NodeId, readonly Moment<Content>[]>();
  /** By node. Only a receiver's newest snapshots can be cloned, as it removes the others. */
  readonly #keysWithSnapshots = new Map<NodeId, Set<string>>();
  readonly #grantors = new Map<NodeId, LeaseGrantor>();
  /** By the id of a copy that has had a lease. */
  readonly #leaseEndsMs = new Map<string, number>();
  /** The operations for which a standby has taken over. */
  readonly #takenOver = new Set<string>();
  #snapshots = 0;

  constructor(hosts: PoolHosts<Content>) {
    this.#hosts = hosts;
  }

  /** Each primary renews its leases, and sends a round. Call it about once a second. */
  tick(): void {
    for (const nodeId of this.#hosts.running()) {
      this.#grantorOf(nodeId);
      for (const replication of this.#outgoing(nodeId)) {
        this.#renew(replication);
        this.#send(replication);
      }
    }
  }

  /** Whether the last lease of the copy has not ended yet. */
  hasLease(copyId: string): boolean {
    return this.#hosts.clock.nowMs() < (this.#leaseEndsMs.get(copyId) ?? 0);
  }

  describe(nodeId: NodeId): Pick<NodeDescription, "Pool" | "Replications"> {
    const { clock } = this.#hosts;
    const Replications: Record<string, ReplicationReport> = {};
    for (const key of this.#keysOf(nodeId)) Replications[key] = { HasSnapshots: true };
    for (const { takenMs, volumes } of this.#moments.get(nodeId) ?? []) {
      const ageMs = clock.nowMs() - takenMs;
      const late = ageMs > LATE_MS && { LateSince: new Date(clock.wallMs() - ageMs).toISOString() };
      for (const { copyId, key, leaseId } of volumes) {
        const Received = { CopyID: copyId, ...(leaseId && { LeaseID: leaseId }) };
        Replications[key] = { HasSnapshots: true, Received, ...late };
      }
    }
    return { Pool: {}, Replications };
  }

  moments(nodeId: NodeId): NodeMoments {
    return this.#answer(this.#moments.get(nodeId) ?? []);
  }

  round(nodeId: NodeId, { cloneIds, keys, receiverId }: RoundOrder): NodeMoments {
    const replication = this.#outgoing(nodeId).find(
      (one) => one.receiverId === receiverId && one.volumes.some(({ key }) => key === keys[0]),
    );
    const moment = replication && this.#send(replication);
    if (!moment || !keys.every((key) => moment.volumes.some((volume) => volume.key === key)))
      throw new UnavailableError(`the round to ${receiverId} has failed`);
    const volumes = asMomentOfClones(moment.volumes, cloneIds).map((volume) => ({
      ...volume,
      content: this.contentOf(receiverId, { key: volume.key, id: volume.snapshotId }),
    }));
    if (volumes.length > 0)
      this.#moments.set(nodeId, [...this.#without(nodeId, keys), { ...moment, volumes }]);
    return this.#answer([moment]);
  }

  async takeOver(nodeId: NodeId, order: TakeOverOrder, signal: AbortSignal): Promise<NodeMoments> {
    const leaseIds = order.volumes.map(({ leaseId }) => leaseId);
    await this.#grantorOf(nodeId).untilEnded(leaseIds, signal);
    this.#takenOver.add(order.revokedBy);
    const moment = this.#moments
      .get(nodeId)
      ?.find(({ volumes }) =>
        order.volumes.every(({ copyId, leaseId }) =>
          volumes.some((volume) => volume.copyId === copyId && volume.leaseId === leaseId),
        ),
      );
    if (moment === undefined) throw new FailedPreconditionError("no moment has these leases");
    return this.#answer([moment]);
  }

  contentOf(nodeId: NodeId, { id }: SnapshotName): Content {
    const volumes = (this.#moments.get(nodeId) ?? []).flatMap((moment) => moment.volumes);
    const found = volumes.find(({ snapshotId }) => snapshotId === id);
    if (found === undefined) throw new FailedPreconditionError(`there is no snapshot ${id}`);
    return found.content;
  }

  dropSnapshots(nodeId: NodeId, key: string): void {
    this.#keysOf(nodeId).delete(key);
    this.#moments.set(nodeId, this.#without(nodeId, [key]));
  }

  #renew({ primaryId, receiverId, volumes }: Replication): void {
    const { clock, renewAtLeader } = this.#hosts;
    const leaseIds = volumes.map(({ leaseId }) => leaseId).filter((id) => id !== undefined);
    const granted = this.#isConnected(primaryId, receiverId)
      ? this.#grantorOf(receiverId).renew(primaryId, { leaseIds, surrendered: [] }).grantedIds
      : renewAtLeader(primaryId, leaseIds);
    for (const { copyId, leaseId = "" } of volumes)
      if (granted.includes(leaseId))
        this.#leaseEndsMs.set(copyId, clock.nowMs() + COPY_LEASE.durationMs);
  }

  #send({ primaryId, receiverId, volumes }: Replication): Moment<Content> | undefined {
    const { assignmentsOf, clock, contentOf } = this.#hosts;
    if (!this.#isConnected(primaryId, receiverId)) return undefined;
    const accepted = (assignmentsOf(receiverId)?.replications ?? [])
      .filter((one) => one.primaryId === primaryId && one.receiverId === receiverId)
      .flatMap((one) => one.volumes)
      .filter(({ revokedBy = "" }) => !this.#takenOver.has(revokedBy));
    const before = (this.#moments.get(receiverId) ?? []).flatMap((moment) => moment.volumes);
    const sent: Moment<Content>["volumes"][number][] = [];
    for (const { copyId, key, leaseId } of volumes) {
      const content = contentOf(primaryId, copyId);
      if (content === undefined || this.withheld.has(key)) continue;
      if (!accepted.some((volume) => volume.copyId === copyId)) continue;
      const same = before.find((volume) => volume.copyId === copyId && volume.content === content);
      const snapshotId = same?.snapshotId ?? `snapshot${++this.#snapshots}`;
      sent.push({ key, copyId, snapshotId, content, ...(leaseId && { leaseId }) });
      for (const nodeId of [primaryId, receiverId]) this.#keysOf(nodeId).add(key);
    }
    if (sent.length === 0) return undefined;
    const moment = { volumes: sent, takenMs: clock.nowMs() };
    const keys = sent.map(({ key }) => key);
    this.#moments.set(receiverId, [...this.#without(receiverId, keys), moment]);
    return moment;
  }

  #without(nodeId: NodeId, keys: readonly string[]): Moment<Content>[] {
    return (this.#moments.get(nodeId) ?? [])
      .map((one) => ({ ...one, volumes: one.volumes.filter(({ key }) => !keys.includes(key)) }))
      .filter(({ volumes }) => volumes.length > 0);
  }

  #answer(moments: readonly Moment<Content>[]): NodeMoments {
    const nowMs = this.#hosts.clock.nowMs();
    const aged = moments.map(({ takenMs, volumes }) => ({ volumes, ageMs: nowMs - takenMs }));
    return { moments: aged, transfers: [] };
  }

  #outgoing(nodeId: NodeId): readonly Replication[] {
    const { replications = [] } = this.#hosts.assignmentsOf(nodeId) ?? {};
    return replications.filter(({ primaryId }) => primaryId === nodeId);
  }

  #isConnected(from: NodeId, to: NodeId): boolean {
    return this.#hosts.running().includes(to) && this.#hosts.reaches(from, to);
  }

  #keysOf(nodeId: NodeId): Set<string> {
    const keys = this.#keysWithSnapshots.get(nodeId) ?? new Set();
    this.#keysWithSnapshots.set(nodeId, keys);
    return keys;
  }

  #grantorOf(nodeId: NodeId): LeaseGrantor {
    const { assignmentsOf, clock } = this.#hosts;
    const holderOf = (leaseId: string) => holderOnStandby(assignmentsOf(nodeId), nodeId, leaseId);
    const grantor = this.#grantors.get(nodeId) ?? new LeaseGrantor({ clock, holderOf });
    this.#grantors.set(nodeId, grantor);
    return grantor;
  }
}
