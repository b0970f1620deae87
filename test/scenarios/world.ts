/**
 * The orchestrator, allocator and scheduler of a leader in simulated time, with a store in memory
 * and simulated hosts.
 */
import { Allocator } from "../../manager/allocation/allocator.js";
import { RecentlyReleased } from "../../manager/allocation/core/recently-released.js";
import { withCanaries } from "../../manager/api/services/core/canary-changes.js";
import {
  planRollbackToRevision,
  planServiceRollback,
} from "../../manager/api/services/core/service-changes.js";
import { directoryKeeper } from "../../manager/features/volumes/records/directory-keeper.js";
import { volumeKeeper } from "../../manager/features/volumes/records/volume-keeper.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import { encryptionSwitcher } from "../../manager/networks/encryption/encryption-switcher.js";
import {
  type LeaderObservations,
  NO_OBSERVATIONS,
} from "../../manager/orchestration/orchestrator/core/leader-observations.js";
import {
  latestTask,
  slotKey,
  slotOf,
  tasksOfSlot,
} from "../../manager/orchestration/orchestrator/core/slot.js";
import { Orchestrator } from "../../manager/orchestration/orchestrator/orchestrator.js";
import type { MemoryLog } from "../../manager/raft/memory-log.js";
import { Scheduler } from "../../manager/scheduling/scheduler.js";
import type { Change, ChangeOf } from "../../manager/store/core/change.js";
import type { StoreView } from "../../manager/store/core/view.js";
import { createMemoryStore } from "../../manager/store/memory-store.js";
import type { StoreAccess } from "../../manager/store/store-access.js";
import { FEATURES } from "../../node/features.js";
import { completeServiceSpec } from "../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { newId, type NodeId, type ServiceId } from "../../shared/model/ids.js";
import type { Node } from "../../shared/model/node.js";
import { revisionHash } from "../../shared/model/revision.js";
import { type Service, serviceName } from "../../shared/model/service.js";
import type { Task } from "../../shared/model/task.js";
import { isTerminal, shouldRun } from "../../shared/model/task-state.js";
import type { RevisionTraffic } from "../../shared/model/traffic.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { type Random, seededRandom } from "../../shared/ports/random.js";
import { sampleCluster } from "../samples/objects.js";
import { testLogger } from "../setup/bug-watch.js";
import { SimulatedHosts } from "./hosts.js";

/**
 * Time from a proposal to its commit: other proposals may be committed in between, and some may be
 * dropped.
 */
const COMMIT_MS = 2;

export class World {
  readonly clock = new ManualClock();
  readonly random: Random;
  readonly store: StoreAccess;
  readonly log: MemoryLog;
  readonly hosts: SimulatedHosts;
  #term: Term | undefined;

  private constructor(seed: string) {
    this.random = seededRandom(seed);
    const { clock } = this;
    const schedule = (commit: () => void): void => void clock.after(COMMIT_MS, commit);
    const { store, log } = createMemoryStore({ clock, schedule });
    this.store = store;
    this.log = log;
    this.hosts = new SimulatedHosts(this.store, this.clock);
    this.store.watch(({ events }) => {
      for (const { type, after } of events) {
        if (type === "task" && after !== undefined) this.#tasks.set(after.id, after);
      }
    });
  }

  static async start(seed: string): Promise<World> {
    const world = new World(seed);
    await world.change({ kind: "create-cluster", cluster: sampleCluster() });
    world.#lead("first");
    return world;
  }

  get view(): StoreView {
    return this.store.committed;
  }

  /** Timers that the leader has observed and the store does not hold. */
  get observations(): LeaderObservations {
    return this.#term?.orchestrator.observations ?? NO_OBSERVATIONS;
  }

  /** A router reports its counts to the leader. */
  report(nodeId: NodeId, traffic: readonly RevisionTraffic[]): void {
    this.#term?.orchestrator.traffic.report(nodeId, traffic);
  }

  /** Advances the simulated time. */
  async wait(ms: number): Promise<void> {
    await this.clock.advance(ms);
  }

  async change(...changes: Change[]): Promise<void> {
    const committed = this.store.update((tx) => {
      for (const change of changes) tx.apply(change);
    });
    await this.wait(COMMIT_MS);
    await committed;
  }

  /** Another manager becomes leader: it only knows the store. */
  async changeLeader(): Promise<void> {
    await this.stop();
    this.#lead(`after ${this.view.sequence}`);
    await this.wait(0);
  }

  /** Drops all uncommitted proposals, as when a leader loses its quorum for a moment. */
  loseProposals(): void {
    this.log.dropWaiting();
  }

  async stop(): Promise<void> {
    this.#term?.stop.abort();
    await this.wait(COMMIT_MS);
    await this.#term?.ended;
    this.#term = undefined;
  }

  async createService(spec: ServiceSpec): Promise<void> {
    await this.change(this.createChange(spec, newId<ServiceId>(this.random)));
  }

  createChange(spec: ServiceSpec, serviceId: ServiceId): Change {
    const { TaskTemplate: template, ...frame } = completeServiceSpec(spec);
    const times = { createdAtMs: 0, updatedAtMs: 0 };
    return {
      kind: "create-service",
      service: { id: serviceId, version: 0, ...times, frame, revision: 1 },
      revision: {
        serviceId,
        number: 1,
        createdAtMs: this.clock.wallMs(),
        by: "docker",
        template,
        hash: revisionHash(template),
      },
    };
  }

  async updateService(name: string, edit: (spec: ServiceSpec) => ServiceSpec): Promise<void> {
    await this.change(this.updateChange(name, edit));
  }

  /** Like the API, creates no new revision for an identical template. */
  updateChange(name: string, edit: (spec: ServiceSpec) => ServiceSpec): Change {
    const service = this.service(name);
    const { id: serviceId, frame: oldFrame, revision: oldNumber } = service;
    const old = this.view.revision(serviceId, oldNumber);
    const { TaskTemplate: template, ...frame } = completeServiceSpec(
      edit({ ...oldFrame, TaskTemplate: old?.template ?? {} }),
    );
    const hash = revisionHash(template);
    const newest = this.view.revisions(serviceId).at(-1)?.number ?? 0;
    const number = hash === old?.hash ? oldNumber : newest + 1;
    const createdAtMs = this.clock.wallMs();
    const newRevision = { serviceId, number, createdAtMs, by: "docker", template, hash };
    const change: ChangeOf<"update-service"> = {
      kind: "update-service",
      serviceId,
      frame,
      revision: number,
      ...(number === oldNumber ? {} : { newRevision }),
      previous: { frame: oldFrame, revision: oldNumber },
    };
    return withCanaries(this.view, service, change, createdAtMs);
  }

  /** @param to the revision; undefined: the previous one */
  async rollBack(name: string, to?: number): Promise<void> {
    const service = this.service(name);
    const planned = { expectedVersion: service.version, atMs: this.clock.wallMs(), by: "docker" };
    const change =
      to === undefined
        ? planServiceRollback(this.view, service, planned)
        : planRollbackToRevision(this.view, service, to, planned);
    await this.change(change);
  }

  service(name: string): Service {
    const service = this.view.serviceByName(name);
    if (service === undefined) throw new Error(`there is no service ${name}`);
    return service;
  }

  node(id: string): Node {
    const node = this.view.node(id as NodeId);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  /**
   * @param slotName `web.1`, or `web.n1` for a global service
   * @returns the slot's active task that has not ended
   */
  taskAt(slotName: string): Task {
    const task = this.#findTask(slotName);
    if (task === undefined) throw new Error(`no task is running at ${slotName}`);
    return task;
  }

  runsAt(slotName: string): boolean {
    return this.#findTask(slotName) !== undefined;
  }

  /** The newest task of the slot, whatever its state. */
  latestAt(slotName: string): Task {
    const task = latestTask(slotOf(1, this.#tasksAt(slotName)));
    if (task === undefined) throw new Error(`there is no task at ${slotName}`);
    return task;
  }

  #tasksAt(slotName: string): readonly Task[] {
    const [name = "", slot = ""] = slotName.split(".");
    const key = Number.isNaN(Number(slot)) ? (slot as NodeId) : Number(slot);
    return tasksOfSlot(this.view, this.service(name).id, key);
  }

  #findTask(slotName: string): Task | undefined {
    return this.#tasksAt(slotName).find(
      (each) =>
        shouldRun(each.desired) &&
        !isTerminal(each.status.state) &&
        !this.hosts.isDisconnected(each.nodeId),
    );
  }

  /** Names of all services that still have tasks, including removed services. */
  readonly names = new Map<ServiceId, string>();

  readonly #tasks = new Map<string, Task>();

  /** The name of a task's slot: `web.1`. Also for deleted tasks. */
  taskNameOf(taskId: string): string {
    const task = this.#tasks.get(taskId);
    return task === undefined ? taskId : `${this.names.get(task.serviceId) ?? ""}.${slotKey(task)}`;
  }

  recordNames(): void {
    for (const service of this.view.services()) {
      this.names.set(service.id, serviceName(service.frame));
    }
  }

  #lead(term: string): void {
    this.#term = lead(this.store, this.clock, this.random.fork(`orchestrator ${term}`));
  }
}

export interface Term {
  readonly orchestrator: Orchestrator;
  readonly stop: AbortController;
  readonly ended: Promise<unknown>;
}

export function lead(store: StoreAccess, clock: ManualClock, random: Random): Term {
  const stop = new AbortController();
  const options = { store, clock, logger: testLogger };
  const orchestrator = new Orchestrator({ ...options, features: FEATURES, random });
  const loops = [
    ...orchestrator.loops,
    new Allocator({ ...options, recentlyReleased: new RecentlyReleased() }),
    new Scheduler(options),
    volumeKeeper(options),
    directoryKeeper(options),
    encryptionSwitcher(options),
  ];
  const ended = runLoops(loops, options, stop.signal);
  return { orchestrator, stop, ended };
}
