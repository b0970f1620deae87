/** A primary's fence with an engine and a disk in memory, for tests with any renewer. */
import type { ReportedVolumes } from "../../shared/docker-api/node-spec.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import type { NetworkId, NodeId, ServiceId, TaskId } from "../../shared/model/ids.js";
import type { PoolAssignments } from "../../shared/model/standby/replication.js";
import type { Clock } from "../../shared/ports/clock.js";
import { silentLogger } from "../../shared/ports/logger.js";
import type { Assignment } from "../../worker/agent/core/apply-assignments.js";
import { volumeUserOf } from "../../worker/agent/core/volume-user.js";
import { ABSENT, type TaskObservation } from "../../worker/engine/core/observation.js";
import type { Engine } from "../../worker/engine/engine.js";
import { AssignedPool } from "../../worker/volumes/assigned-pool.js";
import type { FenceState, Lease } from "../../worker/volumes/fence/core/fence-state.js";
import { HostFence, type Renewer } from "../../worker/volumes/fence/host-fence.js";

const COPY = "copy-1";
export const NEVER = new AbortController().signal;
const RUNNING: TaskObservation = {
  kind: "running",
  containerId: "c",
  pid: 1,
  health: "none",
  ports: [],
};

/** The assignments of the volume `data`, whose copy is current on the primary. */
export function poolWith(primaryId: NodeId, lease?: Lease, revokedBy?: string): PoolAssignments {
  if (lease === undefined) return { replications: [], currentCopies: [COPY] };
  const volume = { key: "data", name: "data", copyId: COPY, leaseId: lease.id };
  const volumes = [{ ...volume, ...(revokedBy !== undefined && { revokedBy }) }];
  const { address, standbyId: receiverId } = lease;
  return {
    replications: [{ primaryId, receiverId, address, setName: "app", volumes }],
    currentCopies: [COPY],
  };
}

/** What survives a restart of `skepd`, and the fence of the present one. */
export class FencedHost {
  readonly tasks = new Map<TaskId, Assignment>();
  readonly containers = new Map<TaskId, TaskObservation>();
  managers: readonly string[] = [];
  volumes: ReportedVolumes | undefined;
  stored: FenceState | undefined;
  onStart: (taskId: TaskId) => void = () => undefined;
  whyNoFence: string | undefined;
  fence!: HostFence;
  engine!: Engine;
  readonly #nodeId: NodeId;
  readonly #clock: Clock;
  readonly #renewer: () => Renewer;
  readonly #pool = new AssignedPool();
  #stop: (() => Promise<void>) | undefined;

  constructor(nodeId: NodeId, clock: Clock, renewer: () => Renewer) {
    this.#nodeId = nodeId;
    this.#clock = clock;
    this.#renewer = renewer;
  }

  async startDaemon(): Promise<void> {
    this.fence = new HostFence({
      nodeId: this.#nodeId,
      hostname: "primary",
      pool: this.#pool,
      tasks: () => this.tasks,
      userOf: (taskId, host) => volumeUserOf(this.tasks.get(taskId), host),
      managers: () => this.managers,
      volumes: () => this.volumes,
      probe: () => Promise.resolve(this.whyNoFence),
      onChange: () => undefined,
      renewer: this.#renewer(),
      storage: {
        read: () => Promise.resolve(this.stored),
        write: (state) => Promise.resolve(void (this.stored = state)),
      },
      clock: this.#clock,
      logger: silentLogger,
    });
    this.engine = this.fence.guard(this.#bareEngine());
    await this.engine.list(NEVER);
    const controller = new AbortController();
    const running = this.fence.run(controller.signal);
    this.#stop = () => {
      controller.abort(new Error("skepd stops"));
      return running;
    };
  }

  async stopDaemon(): Promise<void> {
    await this.#stop?.();
  }

  setPool(pool: PoolAssignments): void {
    this.#pool.set(pool);
  }

  /** Assigns a task that mounts `data`. It has one overlay network for each address. */
  assign(name: string, addresses: readonly string[], spec: TaskSpec = {}): TaskId {
    const id = name as TaskId;
    const of = { serviceId: "service" as ServiceId, revision: 1 };
    const networks = addresses.map((address, at) => ({
      networkId: `network-${at}` as NetworkId,
      addresses: [address],
    }));
    this.tasks.set(id, {
      task: {
        ...of,
        id,
        version: 1,
        createdAtMs: 0,
        updatedAtMs: 0,
        slot: 1,
        nodeId: this.#nodeId,
        desired: "running",
        status: { state: "assigned", atMs: 0, message: "" },
        addresses: networks,
      },
      template: {
        ...of,
        serviceName: "db",
        serviceLabels: {},
        template: {
          ContainerSpec: { Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] },
          Networks: networks.map(({ networkId }) => ({ Target: networkId })),
          ...spec,
        },
      },
    });
    return id;
  }

  #bareEngine(): Engine {
    const unused = (): never => {
      throw new Error("the fence does not call this");
    };
    const set = (id: TaskId, observation: TaskObservation): Promise<TaskObservation> => {
      this.containers.set(id, observation);
      return Promise.resolve(observation);
    };
    return {
      ping: unused,
      describe: unused,
      prepare: unused,
      events: unused,
      list: () => Promise.resolve([...this.containers.keys()]),
      observe: (id) => Promise.resolve(this.containers.get(id) ?? ABSENT),
      start: (id) => {
        this.onStart(id);
        return set(id, RUNNING);
      },
      stop: (id) => set(id, { kind: "exited", containerId: "c", exitCode: 0 }),
      remove: (id) => Promise.resolve(void this.containers.delete(id)),
    };
  }
}
