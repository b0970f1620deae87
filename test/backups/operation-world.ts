/** The leader's real loops for tasks and volumes, with the nodes n1 and n2, whose agents act at once. */
import { expect, onTestFinished } from "vitest";

import { createAuthority } from "../../manager/certificates/ca/authority.js";
import { drainKeeper } from "../../manager/features/drain/drains.js";
import { grantorOfTerm } from "../../manager/features/volumes/leases/leader-grantor.js";
import type { OperationRequest } from "../../manager/features/volumes/operations/core/operation-request.js";
import { beginOperation } from "../../manager/features/volumes/operations/requests.js";
import { volumeOperationKeeper } from "../../manager/features/volumes/operations/volume-operations.js";
import { volumeKeeper } from "../../manager/features/volumes/records/volume-keeper.js";
import { putRepository } from "../../manager/features/volumes/records/write-volumes.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import { Orchestrator } from "../../manager/orchestration/orchestrator/orchestrator.js";
import { Scheduler } from "../../manager/scheduling/scheduler.js";
import {
  backupLogOf,
  blockingOperationOf,
  repositoryFacts,
} from "../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import { volumeNamesOn } from "../../manager/scheduling/volumes/core/placement/slot-volumes.js";
import type { Change } from "../../manager/store/core/change.js";
import { createMemoryStore } from "../../manager/store/memory-store.js";
import type { Store } from "../../manager/store/store.js";
import type { Transaction } from "../../manager/store/store-access.js";
import { FEATURES } from "../../node/features.js";
import type { TaskSpec } from "../../shared/docker-api/task-spec.js";
import type { BackupSettings } from "../../shared/model/backup-policy.js";
import { newId, type NodeId, type ServiceId } from "../../shared/model/ids.js";
import type { Availability, Node, NodeState } from "../../shared/model/node.js";
import { holdsResources } from "../../shared/model/resources.js";
import { canonicalText } from "../../shared/model/stable-hash.js";
import type { Task } from "../../shared/model/task.js";
import type { Clock } from "../../shared/ports/clock.js";
import { ManualClock } from "../../shared/ports/manual-clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import type { LeaseGrantor } from "../../shared/standby/lease-grantor.js";
import { sampleCluster, sampleNode, sampleService, sampleTask } from "../samples/objects.js";
import { ApiFixture } from "../setup/api-fixture.js";
import { testLogger } from "../setup/bug-watch.js";
import { checkAllWrites } from "../setup/check-writes.js";
import { runSkep, type SkepOptions, type SkepRun } from "../setup/run-skep.js";
import { SleepingClock } from "../setup/sleeping-clock.js";
import { labelsOf, volumeMount } from "./policies.js";
import { ScriptedPorts, withoutIds } from "./scripted-ports.js";

export const [N1, N2] = ["n1", "n2"] as [NodeId, NodeId];
const SETTINGS = { repository: "/backups", image: "restic", schedule: "@yearly", keep: "1" };

/** By volume. One without settings has no policy. */
export type Policies = Readonly<Record<string, BackupSettings>>;

export class OperationWorld {
  readonly logged: { readonly msg: string }[] = [];
  readonly clock: ManualClock;
  /** The same clock, but no sleep makes its time pass. */
  readonly timers: Clock;
  /** The grantor of the present leader. */
  leases: LeaseGrantor;
  readonly store: Store;
  readonly ports: ScriptedPorts;
  readonly api: ApiFixture | undefined;
  /** Tasks that start on this node fail. */
  crashesOn: NodeId | undefined;
  /** The service whose tasks run there all the same. */
  survivor: string | undefined;
  /** Tasks on this node neither run nor fail yet. */
  startsSlowlyOn: NodeId | undefined;
  /** The tasks of this service do not end. */
  stopsSlowly: string | undefined;
  readonly #random = seededRandom("operations");
  #term = new AbortController();

  private constructor(clock: ManualClock, ports: ScriptedPorts, api?: ApiFixture) {
    this.clock = clock;
    this.store = api?.store ?? createMemoryStore({ clock }).store;
    this.timers = {
      nowMs: () => clock.nowMs(),
      wallMs: () => clock.wallMs(),
      after: (delayMs, act) => clock.after(delayMs, act),
      sleep: (delayMs, signal) => ManualClock.prototype.sleep.call(clock, delayMs, signal),
    };
    this.leases = grantorOfTerm({ clock: this.timers, store: this.store });
    this.ports = ports;
    this.api = api;
  }

  /** The service `db` runs on n1, and each of its volumes has the text `old`. */
  static async start(policies: Policies, template?: TaskSpec): Promise<OperationWorld> {
    const world = new OperationWorld(new ManualClock(), new ScriptedPorts());
    await world.#createCluster([N1, N2]);
    await world.addService("db", policies, template);
    await world.#lead();
    return world;
  }

  /** With the nodes n1 to n4, without services, and with the API for `skep`. Tasks create their volumes. */
  static startWithApi(): Promise<OperationWorld> {
    return OperationWorld.startEmpty([N1, N2, "n3", "n4"], "with API");
  }

  static async startEmpty(
    nodeIds: readonly string[],
    api: "alone" | "with API",
  ): Promise<OperationWorld> {
    if (api === "with API") return await OperationWorld.#startWithApi(nodeIds);
    const world = new OperationWorld(new ManualClock(), new ScriptedPorts());
    await world.#createCluster(nodeIds);
    await world.#lead();
    return world;
  }

  static async #startWithApi(nodeIds: readonly string[]): Promise<OperationWorld> {
    const clock = new SleepingClock();
    const ports = new ScriptedPorts();
    const api = await ApiFixture.start({ clock, role: "none", volumes: ports });
    api.role = "manager";
    onTestFinished(() => api[Symbol.asyncDispose]());
    const world = new OperationWorld(clock, ports, api);
    const cluster = sampleCluster();
    const authority = await createAuthority(cluster.id, clock.wallMs());
    await world.#createCluster(nodeIds, { ...cluster, authority });
    await world.#lead();
    return world;
  }

  async #createCluster(nodeIds: readonly string[], cluster = sampleCluster()): Promise<void> {
    const { ports, store } = this;
    await store.update((tx) => {
      tx.apply({ kind: "create-cluster", cluster });
      for (const id of nodeIds) tx.apply(nodeCreation(id));
      putRepository(tx, { ...repositoryFacts(tx.view), settings: SETTINGS, listedEpoch: 0 });
    });
    ports.onChange = () => queueMicrotask(() => void store.update((tx) => this.#act(tx)));
    store.watch(ports.onChange);
  }

  async #lead(): Promise<void> {
    this.elect();
    onTestFinished(() => {
      this.#term.abort();
      expect(this.ports.awaitedCalls, "calls that the test expected").toEqual([]);
    });
    await this.pass(0);
  }

  /** Time passes while the command waits, and for a moment afterwards. */
  async skep(line: string, options: Partial<SkepOptions> = {}): Promise<SkepRun> {
    const { socketPath } = this.api!;
    const run = await runSkep(line.split(" "), { ...options, clock: this.clock, socketPath });
    await this.pass(1);
    return run;
  }

  get view() {
    return this.store.committed;
  }

  /** `NODE NAME=TEXT` */
  get disks(): string[] {
    return this.ports.disks
      .map(({ name, node, text }) => withoutIds(`${node} ${name}=${text}`))
      .sort();
  }

  /** `SERVICE on NODE`, for the nodes that are up. */
  get running(): string[] {
    return this.view
      .tasksInState("running")
      .filter(({ nodeId }) => this.view.node(nodeId!)?.status.state === "ready")
      .map(({ nodeId, serviceId }) => `${serviceId} on ${nodeId}`)
      .sort();
  }

  async addService(name: string, policies: Policies, template: TaskSpec = {}): Promise<void> {
    const volumes = Object.keys(policies);
    const Mounts = volumes.map(volumeMount);
    const { revision, service } = sampleService({
      id: name,
      name,
      template: { ...template, ContainerSpec: { Mounts, ...template.ContainerSpec } },
    });
    for (const one of volumes.filter((volume) => !this.ports.find(N1, volume)))
      this.ports.disks.push({
        node: N1,
        id: `id${one}`,
        name: one,
        text: "old",
        labels: { "skep.slot": `${name}.1` },
      });
    await this.apply(
      {
        kind: "create-service",
        service: { ...service, frame: { ...service.frame, Labels: labelsOf(policies) } },
        revision,
      },
      { kind: "create-task", task: sampleTask({ id: name, service: name, node: N1 }) },
    );
  }

  setPolicies(policies: Policies): Promise<void> {
    const { frame, id: serviceId, revision } = this.view.service("db" as ServiceId)!;
    return this.apply({
      kind: "update-service",
      serviceId,
      revision,
      frame: { ...frame, Labels: labelsOf(policies) },
    });
  }

  /** Replaces the loops, as a change of leader does. */
  elect(): void {
    this.#term.abort(new Error("deposed"));
    this.#term = new AbortController();
    const { clock, ports, store } = this;
    this.leases = grantorOfTerm({ clock: this.timers, store });
    const options = {
      clock,
      store,
      random: this.#random,
      logger: {
        ...testLogger,
        info: (fields: object, msg: string) => void this.logged.push({ ...fields, msg }),
      },
      nodes: ports,
      rooms: ports.rooms,
      storage: ports,
      leases: this.leases,
    };
    const loops = [
      ...new Orchestrator({ ...options, features: FEATURES }).loops,
      new Scheduler(options),
      volumeKeeper(options),
      drainKeeper({ ...options, checkWrites: checkAllWrites }),
      volumeOperationKeeper(options),
    ];
    void runLoops(loops, options, this.#term.signal);
  }

  apply(...changes: Change[]): Promise<void> {
    return this.store.update((tx) => changes.forEach((change) => tx.apply(change)));
  }

  join(...nodeIds: string[]): Promise<void> {
    return this.apply(...nodeIds.map(nodeCreation));
  }

  setState(nodeId: string, state: NodeState): Promise<void> {
    return this.apply({
      kind: "observe-node",
      nodeId: nodeId as NodeId,
      status: { state, message: "", address: "" },
    });
  }

  setAvailability(nodeId: NodeId, Availability: Availability): Promise<void> {
    return this.apply({
      kind: "update-node",
      nodeId,
      spec: { ...this.view.node(nodeId)!.spec, Availability },
    });
  }

  /** Writes to all volumes that tasks can mount on n1. */
  write(text: string): void {
    for (const one of this.ports.disks)
      if (one.node === N1 && !one.name.includes(".")) one.text = text;
  }

  pass(seconds: number): Promise<void> {
    return this.clock.advance(seconds * 1_000);
  }

  /** By default for the volume `a`. */
  begin(operation: OperationRequest["operation"], request: Partial<OperationRequest> = {}) {
    return this.store.update((tx) =>
      beginOperation(
        tx,
        { operation, volumes: ["a"], ...request } as OperationRequest,
        this.#random,
      ),
    );
  }

  async run(
    operation: OperationRequest["operation"],
    request: Partial<OperationRequest> = {},
  ): Promise<string> {
    this.ports.calls.length = 0;
    await this.begin(operation, request);
    await this.pass(10);
    return this.result(request.volumes?.[0]);
  }

  /** That of the last operation, or the step of one that runs. A verification that no user has asked for does not count. */
  result(key = "a"): string {
    const last = backupLogOf(this.view, key).history.find(
      ({ by, operation }) => operation !== "verify" || by === "user",
    );
    return (
      blockingOperationOf(this.view, key)?.step ?? withoutIds(`${last?.result}: ${last?.message}`)
    );
  }

  #act(tx: Transaction): void {
    for (const node of tx.view.nodes().filter(({ status }) => status.state === "ready")) {
      this.#report(tx, node);
      for (const task of tx.view.tasksOfNode(node.id).filter(holdsResources)) {
        const { desired, id: taskId, serviceId, status } = task;
        if (task.replaces !== undefined && desired === "ready" && status.state !== "ready")
          tx.apply({ kind: "observe-task", taskId, status: { ...status, state: "ready" } });
        if (desired === "ready" || desired === status.state) continue;
        if (desired === "running" && this.startsSlowlyOn === node.id) continue;
        if (desired !== "running" && this.stopsSlowly === serviceId) continue;
        if (desired === "running" && this.api) this.#createVolumes(tx, node, task);
        const started =
          this.crashesOn === node.id && serviceId !== this.survivor ? "failed" : "running";
        const state = desired === "running" ? started : "shutdown";
        this.ports.calls.push(`task ${state} on ${node.id}`);
        tx.apply({ kind: "observe-task", taskId, status: { state, atMs: tx.atMs, message: "" } });
      }
    }
  }

  #createVolumes({ view }: Transaction, node: Node, { revision, serviceId, slot }: Task): void {
    const service = view.service(serviceId)!;
    const { template } = view.revision(serviceId, revision)!;
    const labels = { "skep.slot": `${service.frame.Name}.${slot}` };
    for (const name of volumeNamesOn(node, { service, slot, template }))
      if (!this.ports.find(node.id, name))
        this.ports.disks.push({ node: node.id, id: newId(this.#random), name, text: "", labels });
  }

  #report(tx: Transaction, { description: before, id: nodeId, status }: Node): void {
    const own = this.ports.disks.filter(({ node }) => node === nodeId);
    const labelled = (label: string) =>
      Object.fromEntries(
        own.flatMap(({ labels, name }) => (labels[label] ? [[name, labels[label]]] : [])),
      );
    const description = {
      ...before,
      ...this.ports.described[nodeId],
      Volumes: Object.fromEntries(own.map(({ labels, name }) => [name, labels["skep.slot"] ?? ""])),
      RestoredVolumes: labelled("skep.restored"),
      VolumeDetails: Object.fromEntries(
        own.map(({ id, isPooled, labels, name, options = {} }) => [
          name,
          { ID: id, Labels: labels, Options: options, ...(isPooled && { Pooled: true }) },
        ]),
      ),
    };
    if (canonicalText(description) !== canonicalText(before))
      tx.apply({ kind: "observe-node", nodeId, status, description });
  }
}

function nodeCreation(id: string): Change {
  const release = { Version: "0.4.0", StateFormat: STATE_FORMAT };
  return { kind: "create-node", node: sampleNode({ id, release }) };
}
