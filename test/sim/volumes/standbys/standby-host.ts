/** Gives a simulated host a pool, and runs the real rounds and the real fence in each of its processes. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../../shared/model/ids.js";
import type { SnapshotName } from "../../../../shared/model/standby/moment.js";
import type { Random } from "../../../../shared/ports/random.js";
import type { LeaseGrantor } from "../../../../shared/standby/lease-grantor.js";
import type { AgentOptions } from "../../../../worker/agent/agent.js";
import { volumeUserOf } from "../../../../worker/agent/core/volume-user.js";
import type { Engine } from "../../../../worker/engine/engine.js";
import { AssignedPool } from "../../../../worker/volumes/assigned-pool.js";
import type { FenceState } from "../../../../worker/volumes/fence/core/fence-state.js";
import { HostFence } from "../../../../worker/volumes/fence/host-fence.js";
import { standbyGrantor } from "../../../../worker/volumes/fence/standby-grantor.js";
import { HostRounds } from "../../../../worker/volumes/standby/host-rounds.js";
import type { Receiver } from "../../../../worker/volumes/standby/receiver.js";
import type { RoundLink } from "../../../../worker/volumes/standby/round-link.js";
import type { VolumeUsers } from "../../../../worker/volumes/volume-users.js";
import { MemoryPool } from "../../../standbys/memory-pool.js";
import { callPeer, connectPeers, type Peer } from "../../cluster/peer-calls.js";
import type { ProcessClock } from "../../cluster/process-clock.js";
import type { Container, Content } from "../facts.js";
import type { VolumeHost } from "../volume-host.js";
import type { World } from "../world.js";
import { SimRenewer } from "./sim-renewer.js";

/** The longest time that a step of the pool or a write of a file takes. */
const DISK_MS = 20;
/** These two are as in `volume-users.ts`. */
const TASK_END_MS = 15_000;
const POLL_MS = 200;

export class StandbyHost {
  readonly renewer: SimRenewer;
  /** The parts of the last process of `skepd`. */
  daemon!: { readonly rounds: HostRounds; readonly grantor: LeaseGrantor };
  readonly #world: World;
  readonly #host: VolumeHost;
  readonly #random: Random;
  readonly #pool = new MemoryPool();
  /** The pools hold texts. This has the content of each text that any host has put into a snapshot. */
  readonly #contents: Map<string, Content>;
  #fenceState: FenceState | undefined;
  #bootedMs: number | undefined;
  #starts = 0;

  constructor(world: World, host: VolumeHost, contents: Map<string, Content>) {
    this.#world = world;
    this.#host = host;
    this.#contents = contents;
    this.#random = world.cluster.random.fork(`pool ${host.name}`);
    this.renewer = new SimRenewer(world, host.worker);
    const { engine } = host.worker;
    const Engine = { Plugins: [{ Type: "Network", Name: "overlay" }] };
    engine.description = { ...engine.description, Engine };
    host.worker.onPowerCut = () => {
      this.renewer.losePower();
      this.#pool.cutPower();
      this.#bootedMs = undefined;
    };
  }

  /** Whether the kernel lets the frames of the container pass. */
  isOpen({ macs }: Container): boolean {
    return macs.some((mac) => this.renewer.gates.passes(mac));
  }

  /** @throws FailedPreconditionError */
  contentOf(snapshot: SnapshotName): Content {
    const text = this.#pool.contentOf(snapshot);
    if (text === undefined) throw new FailedPreconditionError(`no snapshot ${snapshot.id}`);
    const content = this.#contents.get(text);
    if (content === undefined) throw new Error(`no copy has had the content of ${snapshot.id}`);
    return content;
  }

  /** Starts the parts that `skepd` runs beside its agent, and connects them as `worker.ts` does. */
  start(
    process: ProcessClock,
    engine: Engine,
  ): Pick<AgentOptions, "describePool" | "engine" | "pool" | "replications"> {
    const { failures, logger } = this.#world.cluster;
    const { holds, name, worker } = this.#host;
    const { nodeId } = worker;
    const assigned = new AssignedPool();
    const fence = this.#createFence(process, assigned);
    const grantor = standbyGrantor({ nodeId, clock: process, assignments: () => assigned.current });
    const bootedMs = (this.#bootedMs ??= process.nowMs());
    this.#pool.onStep = async (step) => {
      await this.#useDisk(process);
      if (step === "take") this.#showCopies();
    };
    const rounds = new HostRounds({
      ...this.#pool.attach(),
      nodeId,
      assigned,
      holds,
      fence,
      grantor,
      users: this.#usersOn(process),
      dial: ({ receiverId }) => this.#link({ host: name, process }, receiverId),
      boot: { bootId: `boot at ${bootedMs}`, uptimeMs: process.nowMs() - bootedMs },
      onChange: () => worker.hostChanged(),
      clock: process,
      random: this.#random.fork(`rounds ${++this.#starts}`),
      logger,
    });
    this.daemon = { rounds, grantor };
    const { signal } = new AbortController();
    Promise.all([rounds.load().then(() => rounds.run(signal)), fence.run(signal)]).catch(
      (error: unknown) => process.enter(() => failures.push(error)),
    );
    return {
      engine: fence.guard(engine),
      pool: assigned,
      describePool: () => fence.describe({}),
      replications: () => rounds.reports,
    };
  }

  #createFence(process: ProcessClock, pool: AssignedPool): HostFence {
    const { name, worker } = this.#host;
    return new HostFence({
      nodeId: worker.nodeId,
      hostname: name,
      pool,
      tasks: () => worker.agent!.tasks,
      userOf: (taskId, host) => volumeUserOf(worker.agent!.tasks.get(taskId), host),
      managers: () => worker.agent!.managers,
      volumes: () => this.#host.report(),
      probe: () => Promise.resolve(undefined),
      onChange: () => worker.hostChanged(),
      renewer: this.renewer.controlledBy(process),
      storage: {
        read: () => Promise.resolve(this.#fenceState),
        write: async (state) => {
          await this.#useDisk(process);
          this.#fenceState = state;
        },
      },
      clock: process,
      logger: this.#world.cluster.logger,
    });
  }

  #useDisk(process: ProcessClock): Promise<void> {
    return process.wait(this.#random.below(DISK_MS));
  }

  /** The text of a copy grows with each write, so a round sends a difference. */
  #showCopies(): void {
    this.#pool.copies.clear();
    for (const { content, id } of this.#host.copies.filter(({ isPooled }) => isPooled)) {
      const text = [content.root, ...content.writes.map(({ atMs }) => atMs), ""].join(" ");
      this.#contents.set(text, content);
      this.#pool.copies.set(id, text);
    }
  }

  #usersOn(process: ProcessClock): Pick<VolumeUsers, "whileIdle"> {
    const host = this.#host;
    return {
      async whileIdle(name, _stopped, work, signal) {
        const copy = host.find(name);
        const isUsed = (): boolean => host.running(copy).length > 0;
        for (let ms = 0; ms < TASK_END_MS && isUsed(); ms += POLL_MS)
          await process.sleep(POLL_MS, signal);
        const writes = copy?.content.writes;
        if (!isUsed()) {
          const result = await work(signal);
          if (copy?.content.writes === writes) return result;
        }
        throw new FailedPreconditionError(`${name} is in use`);
      },
    };
  }

  #link(from: Peer, receiverId: NodeId): RoundLink {
    const { cluster } = this.#world;
    const { nodeId } = this.#host.worker;
    const { name: to, standby, worker } = this.#world.hostOf(receiverId);
    const call = <T>(signal: AbortSignal, work: (it: Receiver, there: Peer) => Promise<T> | T) =>
      callPeer(cluster, {
        from,
        to,
        signal,
        listener: () => worker.process,
        answer: (there) => work(standby!.daemon.rounds.receiver, there),
      });
    return {
      begin: (request, signal) => call(signal, (receiver) => receiver.begin(nodeId, request)),
      offer: (request, signal) => call(signal, (receiver) => receiver.offer(nodeId, request)),
      poll: (request, signal) => call(signal, (receiver) => receiver.poll(nodeId, request)),
      commit: (request, signal) => call(signal, (receiver) => receiver.commit(nodeId, request)),
      connect: (transferId, signal) =>
        call(signal, (receiver, there) => {
          const [near, far] = connectPeers(cluster, from, there);
          receiver.accept(nodeId, transferId, far);
          return near;
        }),
      close: () => undefined,
    };
  }
}

/** Call it before the cluster starts. */
export function givePools(world: World): void {
  const contents = new Map<string, Content>();
  for (const host of world.hosts) host.standby = new StandbyHost(world, host, contents);
}
