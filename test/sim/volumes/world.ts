/**
 * A simulated cluster whose hosts have volumes with contents, and a repository. Records, operations,
 * placement and holds are the real code; rsync and restic are simulated.
 */
import { EventEmitter } from "node:events";

import { drainKeeper } from "../../../manager/features/drain/drains.js";
import { LeaderGrantor } from "../../../manager/features/volumes/leases/leader-grantor.js";
import { givesWay } from "../../../manager/features/volumes/operations/core/due-backups/make-way.js";
import type { OperationRequest } from "../../../manager/features/volumes/operations/core/operation-request.js";
import { volumeOperationKeeper } from "../../../manager/features/volumes/operations/volume-operations.js";
import type { LeaderLoop } from "../../../manager/leader/loops/loop.js";
import {
  backupLogOf,
  operationOf,
} from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import {
  isAutomatic,
  isCommitted,
} from "../../../manager/scheduling/volumes/core/model/operation-kinds.js";
import type { StoreEvent } from "../../../manager/store/core/change.js";
import type { StoreView } from "../../../manager/store/core/view.js";
import { recordChange } from "../../../manager/store/records/core/read-records.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import type { EndedOperation } from "../../../shared/records/volume-operation.js";
import { checkAllWrites } from "../../setup/check-writes.js";
import { SimCluster, type SimClusterOptions } from "../cluster/sim-cluster.js";
import type { Term } from "../cluster/sim-manager.js";
import type { Violation } from "../whole/check-context.js";
import type { Copy, Happenings } from "./facts.js";
import { type CallConditions, type CallContext, GOOD_CONDITIONS, NodeCalls } from "./node-calls.js";
import { simulatedNodeVolumes } from "./sim-node-volumes.js";
import { simulatedRooms } from "./sim-rooms.js";
import { FIRST_NODE_KEY, type SimRepository, SimStorage } from "./sim-storage.js";
import { VolumeHost } from "./volume-host.js";

export type WorldOptions = Pick<SimClusterOptions, "consensus" | "managers" | "seed" | "workers">;

/** Running tasks write at this interval. */
const TICK_MS = 500;
const POLL_MS = 50;

/** The leader's loops of volumes and drains. */
export function volumeLoops(
  context: CallContext & {
    readonly repository: SimRepository;
    readonly grantors?: Map<string, LeaderGrantor>;
  },
  manager: string,
  term: Term,
): LeaderLoop[] {
  const own = { ...term, random: term.random.fork("calls") };
  const calls = new NodeCalls(context, manager, own);
  const storage = new SimStorage(context.repository, calls, own);
  const rooms = simulatedRooms(calls, context.conditions, own);
  const member = context.cluster.managers.find(({ host }) => host === manager)!;
  const grantor = new LeaderGrantor({
    ...term,
    leads: () => member.leads,
    catchUp: () => member.catchUp(),
  });
  context.grantors?.set(manager, grantor);
  return [
    volumeOperationKeeper({
      ...term,
      nodes: simulatedNodeVolumes(calls),
      rooms,
      storage,
      leases: grantor.startTerm(),
    }),
    drainKeeper({ ...term, random: term.random.fork("drains"), checkWrites: checkAllWrites }),
  ];
}

export class World {
  readonly cluster: SimCluster;
  readonly hosts: readonly VolumeHost[];
  readonly events = new EventEmitter<Happenings>().setMaxListeners(0);
  readonly repository: SimRepository = {
    backups: [],
    quality: "good",
    live: new Map(),
    restored: new Map(),
    open: new Set(),
    nodeKeys: new Set([FIRST_NODE_KEY]),
    events: this.events,
  };
  readonly conditions: CallConditions = { ...GOOD_CONDITIONS };
  /** The grantor of each manager's last term, by its host. */
  readonly grantors = new Map<string, LeaderGrantor>();
  /** By the ids of their operations. */
  readonly requests = new Map<string, OperationRequest>();
  readonly ended: EndedOperation[] = [];
  /** The first one, which ends the run. */
  violation: Violation | undefined;
  /** The changes of a restore of the state are no decisions of the cluster. */
  isRestoringState = false;
  log: (line: string) => void = () => undefined;

  constructor(options: WorldOptions) {
    this.cluster = new SimCluster({ ...options, ownWorkers: 0, hasWitnesses: false });
    const { clock, consensus, managers, random, store, workers } = this.cluster;
    this.hosts = workers.map(
      (worker) =>
        new VolumeHost(worker, {
          clock,
          random: random.fork(`disk ${worker.name}`),
          events: this.events,
        }),
    );
    for (const manager of managers)
      manager.moreLoops = (term) => volumeLoops(this, manager.host, term);
    consensus.onViolation = (property, detail) => this.report(property, detail);
    store.watch(({ events }) => events.forEach((event) => this.#committed(event)));
    this.#tick();
  }

  get view(): StoreView {
    return this.cluster.view;
  }

  /** Those on all disks. */
  get copies(): readonly Copy[] {
    return this.hosts.flatMap(({ copies }) => copies);
  }

  host(name: string): VolumeHost {
    return this.hosts.find((host) => host.name === name)!;
  }

  hostOf(nodeId: NodeId): VolumeHost {
    return this.hosts.find(({ worker }) => worker.nodeId === nodeId)!;
  }

  report(property: string, detail: string): void {
    if (this.violation !== undefined) return;
    this.log(`VIOLATION: ${property}: ${detail}`);
    this.violation = { property, detail };
  }

  /** @returns false if the limit or a violation came first */
  async until(holds: () => boolean, limitMs: number, pollMs = POLL_MS): Promise<boolean> {
    const endMs = this.cluster.nowMs + limitMs;
    while (this.violation === undefined && this.cluster.nowMs < endMs) {
      if (holds()) return true;
      await this.cluster.clock.advance(Math.min(pollMs, endMs - this.cluster.nowMs));
    }
    return false;
  }

  async advance(ms: number): Promise<void> {
    await this.until(() => false, ms, TICK_MS);
  }

  #tick(): void {
    for (const failure of this.cluster.failures.splice(0))
      this.report("no unexpected errors", (failure as Error).stack ?? String(failure));
    this.events.emit("tick");
    this.cluster.clock.after(TICK_MS, () => this.#tick());
  }

  /** The answer to a relocation can be lost, so its commit counts. */
  #directoriesStored(before: StoredRecord | undefined, after: StoredRecord<"directories">): void {
    const { asOfMs, chosenInEpoch, chosenNodeId } = after.facts;
    // After a restore of the state, the leader stores the relocations that the hosts report.
    if (chosenInEpoch !== this.view.cluster()?.epoch) return;
    const known = before?.kind === "directories" ? before.facts : undefined;
    if (known?.chosenNodeId === chosenNodeId && known?.asOfMs === asOfMs) return;
    const host = this.hosts.find(({ worker }) => worker.nodeId === chosenNodeId);
    if (host !== undefined) this.events.emit("relocated", after.key, host.name);
  }

  #committed(event: StoreEvent): void {
    if (this.isRestoringState) return;
    if (event.type === "node" && event.before && !event.after)
      this.events.emit("nodeRemoved", event.before);
    const { after, before } = recordChange(event) ?? {};
    if (after?.kind === "directories") this.#directoriesStored(before, after);
    if (after?.kind === "volume-operation" && before === undefined)
      this.events.emit("began", after.facts, this.requests.get(after.key));
    if (before?.kind !== "volume-operation") return;
    if (
      after?.kind === "volume-operation" &&
      isCommitted(after.facts) &&
      !isCommitted(before.facts)
    )
      this.events.emit("committed", after.facts);
    if (after !== undefined) return;
    const history = before.facts.volumes.flatMap((key) => backupLogOf(this.view, key).history);
    const ended = history.find(({ id }) => id === before.key);
    if (ended === undefined) {
      const isDisplaced =
        givesWay(before.facts) && before.facts.volumes.some((key) => operationOf(this.view, key));
      if (!isAutomatic(before.facts) && !isDisplaced)
        this.report("every operation has a result", JSON.stringify(before.facts));
      return;
    }
    this.ended.push(ended);
    this.events.emit("ended", before.facts, ended);
  }
}
