/** The commands of a user, made with the same functions as the API's routes. Time passes while they run. */
import { Readable } from "node:stream";

import { planNetwork } from "../../../manager/api/networks/core/network-changes.js";
import {
  planServiceCreate,
  splitSpec,
} from "../../../manager/api/services/core/service-changes.js";
import { planNodeRemoval } from "../../../manager/consensus/node-replacement/core/plan-node-removal.js";
import { beginDrain } from "../../../manager/features/drain/drains.js";
import { planRelocation } from "../../../manager/features/volumes/api/core/plan-relocation.js";
import {
  putRepository,
  readRepository,
  type Repository,
} from "../../../manager/features/volumes/backups/repository.js";
import type { OperationRequest } from "../../../manager/features/volumes/operations/core/operation-request.js";
import {
  beginOperation,
  cancelOperation,
} from "../../../manager/features/volumes/operations/requests.js";
import { putDirectories } from "../../../manager/features/volumes/records/write-volumes.js";
import type { Change } from "../../../manager/store/core/change.js";
import type { Transaction } from "../../../manager/store/store-access.js";
import { MINUTE_NS } from "../../../shared/core/time.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { assert } from "../../../shared/errors/assert.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import {
  CLUSTER_BACKUP,
  isBackupHelper,
  RESTORED_COPY_LABEL,
} from "../../../shared/model/backup.js";
import { type NetworkId, newId, type NodeId, type ServiceId } from "../../../shared/model/ids.js";
import type { Availability } from "../../../shared/model/node.js";
import { replicaCount, withReplicas } from "../../../shared/model/scaling.js";
import { asksForStandby } from "../../../shared/model/standby/standby-policy.js";
import type { Random } from "../../../shared/ports/random.js";
import type { EndedOperation } from "../../../shared/records/volume-operation.js";
import { SharedLog } from "../cluster/shared-log.js";
import { newNode } from "../cluster/sim-cluster.js";
import { EDITS } from "../whole/specs.js";
import { become, update } from "../whole/user-requests.js";
import { FIRST_NODE_KEY } from "./sim-storage.js";
import type { VolumeHost } from "./volume-host.js";
import { NETWORK, withStandbys } from "./workloads.js";
import type { World } from "./world.js";

const ANSWER_MS = 10_000;
const OPERATION_MS = 120_000;

const REPOSITORY: Repository = {
  settings: { repository: "/backups", image: "restic", schedule: "@hourly", keep: "2" },
  password: "password",
  nodeKey: FIRST_NODE_KEY,
  env: [],
  sshKey: "",
  knownHosts: "",
  caCerts: "",
};

export class Administrator {
  readonly #world: World;
  readonly #random: Random;
  #joins = 0;
  #state: readonly Uint8Array[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#random = world.cluster.random.fork("administrator");
  }

  async setUpRepository(): Promise<void> {
    const id = await this.#send("backup setup", (tx) => {
      putRepository(tx, this.#random, "next", REPOSITORY);
      return this.#begin(tx, { operation: "set-up", volumes: [CLUSTER_BACKUP] });
    });
    await this.follow(id);
  }

  async rotateKey(): Promise<void> {
    await this.#send("backup rotate-key", (tx) => {
      const present = readRepository(tx.view, "repository")!;
      putRepository(tx, this.#random, "next", { ...present, nodeKey: "opens nothing" });
      return this.#begin(tx, { operation: "set-up", volumes: [CLUSTER_BACKUP], rotatesKey: true });
    });
  }

  /** The id of each service is its name. */
  async deploy(specs: readonly ServiceSpec[]): Promise<void> {
    await this.#change("deploy", ({ atMs, view }) =>
      specs.map((spec) =>
        planServiceCreate(view, spec.Name as ServiceId, splitSpec(completeServiceSpec(spec)), {
          atMs,
        }),
      ),
    );
  }

  async createNetwork(): Promise<void> {
    await this.#change("network create", ({ atMs, view }) => [
      planNetwork(view, NETWORK as NetworkId, atMs, { Name: NETWORK, Driver: "overlay" }, []),
    ]);
  }

  /** Turns the line `x-standby` of all services on or off. */
  async setStandbys(isOn: boolean): Promise<void> {
    await this.#change(`x-standby: ${isOn}`, ({ atMs, view }) =>
      view
        .services()
        .filter(({ frame }) => !isBackupHelper(frame) && asksForStandby(frame.Labels) !== isOn)
        .map((service) => update(view, service, (spec) => withStandbys(spec, isOn), atMs)),
    );
  }

  /** Replaces the tasks of a service, or runs a job again. */
  async forceUpdate(name: string): Promise<void> {
    await this.#change(`service update --force ${name}`, ({ atMs, view }) => [
      update(
        view,
        view.service(name as ServiceId)!,
        (spec) => EDITS.force(spec, this.#random),
        atMs,
      ),
    ]);
  }

  async scale(name: string, replicas: number): Promise<void> {
    const hasReplicas = (): boolean =>
      replicaCount(this.#world.view.serviceByName(name)!.frame) === replicas;
    while (!hasReplicas() && this.#world.violation === undefined)
      await this.#change(`service scale ${name}=${replicas}`, ({ atMs, view }) => [
        update(view, view.serviceByName(name)!, (spec) => withReplicas(spec, replicas), atMs),
      ]);
  }

  async relocate(Services: string[], { worker }: VolumeHost, From = ""): Promise<void> {
    await this.#send(`service relocate --to ${worker.nodeId} ${Services.join(" ")}`, (tx) => {
      const records = planRelocation(tx.view, { Services, From, To: worker.nodeId }, tx.atMs);
      for (const [slot, facts] of records) putDirectories(tx, slot, facts);
    });
  }

  /** @returns the id of the operation, unless it was refused */
  begin(request: OperationRequest): Promise<string | undefined> {
    return this.#send(JSON.stringify(request), (tx) => this.#begin(tx, request));
  }

  async follow(id: string | undefined): Promise<EndedOperation | undefined> {
    const find = (): EndedOperation | undefined => this.#world.ended.find((one) => one.id === id);
    if (id !== undefined) await this.#world.until(() => find() !== undefined, OPERATION_MS);
    return find();
  }

  async carryOut(request: OperationRequest): Promise<EndedOperation | undefined> {
    return await this.follow(await this.begin(request));
  }

  removeRestoredCopies(): Promise<void> {
    return this.#change("service rm *-restored", ({ view }) =>
      view
        .services()
        .filter(({ frame }) => RESTORED_COPY_LABEL in (frame.Labels ?? {}))
        .map(({ id }) => ({ kind: "remove-service", serviceId: id })),
    );
  }

  async cancel(key: string): Promise<void> {
    await this.#send(`cancel ${key}`, (tx) => cancelOperation(tx, key));
  }

  async setAvailability(
    { worker: { nodeId } }: VolumeHost,
    availability: Availability,
  ): Promise<void> {
    await this.#change(`${availability} ${nodeId}`, ({ view }) => {
      const node = view.node(nodeId);
      return node === undefined ? [] : [become(node, availability)];
    });
  }

  /** The command vanishes as soon as the operation is stored. */
  async drainWithVolumes({ worker: { nodeId } }: VolumeHost): Promise<void> {
    const by = { User: "local", Role: "admin", Address: "", Agent: "" } as const;
    const options = { TakeVolumes: "single", StepTimeout: MINUTE_NS } as const;
    await this.#send(`drain --take-volumes ${nodeId}`, (tx) => {
      const node = tx.view.node(nodeId);
      if (node !== undefined) beginDrain(tx, { id: newId(this.#random), by }, [node], options);
    });
  }

  async removeNode(nodeId: NodeId): Promise<void> {
    await this.#change(`node rm --force ${nodeId}`, ({ atMs, view }) => {
      const node = view.node(nodeId);
      return node === undefined
        ? []
        : planNodeRemoval(view, node, { mode: "forced", atMs }).changes;
    });
  }

  /** Removes the nodes of hosts that are lost, or have joined again. */
  async removeFormerNodes(): Promise<void> {
    const { cluster, view } = this.#world;
    for (const { id } of view.nodes())
      if (!cluster.workers.some(({ hasJoined, nodeId }) => hasJoined && nodeId === id))
        await this.removeNode(id);
  }

  /** The host leaves, and joins as a new node with the disk that it has. */
  async joinAgain({ name, worker }: VolumeHost): Promise<void> {
    const nodeId = `${name}-${++this.#joins}` as NodeId;
    const { leader } = this.#world.cluster;
    if (worker.state.kind === "connected" && leader?.process?.state === "awake")
      leader.nodeLeft(name);
    worker.leave();
    this.#world.events.emit("joined");
    await this.#change(`${name} joins as ${nodeId}`, () => [newNode(nodeId)]);
    if (this.#world.view.node(nodeId) !== undefined) worker.join(nodeId);
  }

  async backUpState(): Promise<void> {
    this.#world.log("user: swarm backup");
    const chunks: Uint8Array[] = [];
    for await (const chunk of this.#log.store.snapshot().chunks) chunks.push(chunk);
    this.#state = chunks;
  }

  /** All managers are lost. Others begin a new epoch from the last backup of the state. */
  async restoreState(): Promise<void> {
    const { cluster, events, view } = this.#world;
    const epoch = view.cluster()!.epoch + 1;
    this.#world.log("user: swarm restore");
    for (const manager of cluster.managers) manager.kill();
    this.#world.isRestoringState = true;
    await this.#log.restore(Readable.from(this.#state), epoch);
    this.#world.isRestoringState = false;
    // A restore from the repository gives the nodes a key that opens it.
    const { nodeKey = FIRST_NODE_KEY } = readRepository(this.#world.view, "repository") ?? {};
    this.#world.repository.nodeKeys.add(nodeKey);
    events.emit("stateRestored");
    for (const manager of cluster.managers) manager.start();
    cluster.elect(0);
  }

  get #log(): SharedLog {
    const { consensus } = this.#world.cluster;
    assert(consensus instanceof SharedLog, "only the state of a shared log can be restored");
    return consensus;
  }

  #begin(tx: Transaction, request: OperationRequest): string {
    const { operation, warnings } = beginOperation(tx, request, this.#random);
    const { id, volumes } = operation;
    for (const warning of warnings) this.#world.events.emit("warned", volumes[0]!, warning);
    if (!this.#world.requests.has(id)) this.#world.requests.set(id, request);
    return id;
  }

  async #change(command: string, plan: (tx: Transaction) => readonly Change[]): Promise<void> {
    await this.#send(command, (tx) => plan(tx).forEach((change) => tx.apply(change)));
  }

  /** @returns undefined if it was refused, or not answered */
  async #send<T>(command: string, write: (tx: Transaction) => T): Promise<T | undefined> {
    const { cluster, log } = this.#world;
    const answers: (T | undefined)[] = [];
    await this.#world.until(() => cluster.leader !== undefined, ANSWER_MS);
    log(`user: ${command}`);
    cluster.consensus.update(write).then(
      (result) => answers.push(result),
      (error: unknown) => {
        if (error instanceof ClusterError) log(`refused: ${error.message}`);
        else cluster.failures.push(error);
        answers.push(undefined);
      },
    );
    await this.#world.until(() => answers.length > 0, ANSWER_MS);
    return answers[0];
  }
}
