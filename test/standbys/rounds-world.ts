/** Hosts with the real rounds, a pool in memory, a network in memory, and a manual clock. */
import { Duplex } from "node:stream";

import { onTestFinished } from "vitest";

import { abortable } from "../../shared/async/signals.js";
import { UnavailableError } from "../../shared/errors/cluster-error.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { NodeMoments } from "../../shared/model/standby/moment.js";
import type { ReplicatedVolume, Replication } from "../../shared/model/standby/replication.js";
import type { ReplicationOrder } from "../../shared/model/standby/standby-orders.js";
import type { CopyProgress } from "../../shared/model/volumes/volume-orders.js";
import { silentLogger } from "../../shared/ports/logger.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { AssignedPool } from "../../worker/volumes/assigned-pool.js";
import { standbyGrantor } from "../../worker/volumes/fence/standby-grantor.js";
import { HostRounds } from "../../worker/volumes/standby/host-rounds.js";
import type { Receiver } from "../../worker/volumes/standby/receiver.js";
import type { RoundLink } from "../../worker/volumes/standby/round-link.js";
import { VolumeHolds } from "../../worker/volumes/volume-holds.js";
import { MemoryPool } from "./memory-pool.js";

/** The copy of the volume `db` on host `a` has the id `db-a`, and its lease the id `lease-db`. */
export function replication(
  primary: RoundsHost,
  receiver: RoundsHost,
  keys: readonly string[],
  more: Partial<ReplicatedVolume> = {},
): Replication {
  const volumes = keys.map((key) => ({
    key,
    name: key,
    copyId: `${key}-${primary.id}`,
    leaseId: `lease-${key}`,
    ...more,
  }));
  return { primaryId: primary.id, receiverId: receiver.id, address: "", setName: "app", volumes };
}

export class RoundsWorld {
  readonly clock = new ManualClock();
  readonly hosts = new Map<NodeId, RoundsHost>();
  /** How many connections were opened for snapshots. */
  connections = 0;
  /** New connections for snapshots lose their bytes. */
  losesBytes = false;

  async addHost(name: string): Promise<RoundsHost> {
    const host = new RoundsHost(this, name as NodeId);
    this.hosts.set(host.id, host);
    onTestFinished(() => host.stop());
    await host.start();
    return host;
  }

  /** Gives each host the replications that name it. */
  assign(...replications: Replication[]): void {
    for (const host of this.hosts.values()) host.assign(...replications);
  }

  /** @param isRunning whether the caller's process still runs */
  link(from: NodeId, to: NodeId, isRunning: () => boolean): RoundLink {
    const call = <T>(signal: AbortSignal, answer: (receiver: Receiver) => Promise<T>) => {
      const host = this.hosts.get(to);
      const rounds = host?.running;
      const isReached = (): boolean => isRunning() && host?.running === rounds && !host?.isCutOff;
      const silence = new Promise<never>(() => undefined);
      if (rounds === undefined || !isReached()) return abortable(silence, signal);
      const answered = answer(rounds.receiver).finally(() => (isReached() ? undefined : silence));
      return abortable(answered, signal);
    };
    return {
      begin: (request, signal) => call(signal, (receiver) => receiver.begin(from, request)),
      offer: (request, signal) => call(signal, (receiver) => receiver.offer(from, request)),
      poll: (request, signal) => call(signal, (receiver) => receiver.poll(from, request)),
      commit: (request, signal) => call(signal, (receiver) => receiver.commit(from, request)),
      connect: (transferId, signal) =>
        call(signal, (receiver) => {
          this.connections++;
          const [near, far] = connectedPair(this.losesBytes);
          receiver.accept(from, transferId, far);
          return Promise.resolve(near);
        }),
      close: () => undefined,
    };
  }
}

export class RoundsHost {
  readonly id: NodeId;
  readonly pool = new MemoryPool();
  readonly assigned = new AssignedPool();
  readonly holds: VolumeHolds;
  /** The leases that the fence does not have in force. */
  readonly unfenced = new Set<string>();
  onFenceClosed: () => void | Promise<void> = () => undefined;
  /** Aborts the work on a volume that must be idle, as a container does that starts. */
  readonly writer = new AbortController();
  /** Calls to this host get no answer. */
  isCutOff = false;
  descriptionChanges = 0;
  grantor: ReturnType<typeof standbyGrantor> | undefined;
  running: HostRounds | undefined;
  readonly #world: RoundsWorld;
  #stop: () => Promise<void> = () => Promise.resolve();
  #starts = 0;
  #bootedMs: number | undefined;

  constructor(world: RoundsWorld, id: NodeId) {
    this.#world = world;
    this.id = id;
    this.holds = new VolumeHolds({ clock: world.clock });
  }

  get rounds(): HostRounds {
    if (this.running === undefined) throw new Error(`${this.id} is not running`);
    return this.running;
  }

  assign(...all: Replication[]): void {
    const replications = all.filter((set) => [set.primaryId, set.receiverId].includes(this.id));
    this.assigned.set({ replications, currentCopies: [] });
  }

  write(key: string, text: string): void {
    const copyId = `${key}-${this.id}`;
    this.pool.copies.set(copyId, (this.pool.copies.get(copyId) ?? "") + text);
  }

  /** The content of each volume in this host's moments. */
  get received(): Record<string, string | undefined> {
    const volumes = this.rounds.receiver.moments.flatMap((moment) => moment.volumes);
    return Object.fromEntries(
      volumes.map(({ key, snapshotId: id }) => [key, this.pool.contentOf({ key, id })]),
    );
  }

  order(
    order: ReplicationOrder,
    onProgress: (progress: CopyProgress) => void = () => undefined,
  ): Promise<NodeMoments | undefined> {
    const answer = this.rounds.carryOut(order, onProgress, new AbortController().signal);
    // A test awaits the answer only after it has advanced the clock.
    answer.catch(() => undefined);
    return answer;
  }

  async start(): Promise<void> {
    const { assigned, holds, id: nodeId } = this;
    const { clock } = this.#world;
    this.#bootedMs ??= clock.nowMs();
    this.grantor = standbyGrantor({ nodeId, clock, assignments: () => assigned.current });
    const rounds: HostRounds = new HostRounds({
      ...this.pool.attach(),
      nodeId,
      assigned,
      holds,
      users: {
        whileIdle: (_name, _stopped, work, signal) =>
          work(AbortSignal.any([signal, this.writer.signal])),
      },
      dial: ({ receiverId }) => this.#world.link(nodeId, receiverId, () => this.running === rounds),
      fence: {
        isInForce: (leaseId) => !this.unfenced.has(leaseId),
        close: () => Promise.resolve().then(this.onFenceClosed),
      },
      grantor: this.grantor,
      boot: { bootId: `boot at ${this.#bootedMs}`, uptimeMs: clock.nowMs() - this.#bootedMs },
      onChange: () => this.descriptionChanges++,
      clock,
      random: seededRandom(`${nodeId} ${this.#starts++}`),
      logger: silentLogger,
    });
    await rounds.load();
    const stopping = new AbortController();
    const ended = rounds.run(stopping.signal);
    this.running = rounds;
    this.#stop = () => {
      stopping.abort(new UnavailableError("skepd stops"));
      return ended;
    };
  }

  /** Stops the daemon in order. */
  async stop(): Promise<void> {
    this.running = undefined;
    await this.#stop();
  }

  cutPower(): void {
    this.pool.cutPower();
    this.#bootedMs = undefined;
    void this.stop();
  }
}

/** Two ends of a connection. A write waits until the other end wants more. */
function connectedPair(losesBytes: boolean): readonly [Duplex, Duplex] {
  const waiting = new Map<Duplex, () => void>();
  const end = (other: () => Duplex): Duplex =>
    new Duplex({
      read() {
        const resume = waiting.get(this);
        waiting.delete(this);
        resume?.();
      },
      write(bytes: Buffer, _encoding, done) {
        if (losesBytes) done();
        else {
          waiting.set(other(), done);
          if (other().push(bytes) && waiting.delete(other())) done();
        }
      },
      final(done) {
        if (!losesBytes) other().push(null);
        done();
      },
      destroy(_error, done) {
        other().destroy();
        done(null);
      },
    });
  const near: Duplex = end(() => far);
  const far: Duplex = end(() => near);
  return [near, far];
}
