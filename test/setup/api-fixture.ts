/**
 * Test fixture for the public API: one manager with an in-memory store, a fake cluster membership,
 * and a real server on its own unix socket.
 */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";

import type { ApiHost, ApiManager, LocalNodeStatus } from "../../manager/api/api-host.js";
import { notAManager, notInSwarm, swarmLocked } from "../../manager/api/core/not-a-manager.js";
import { type ApiServer, createApiServer } from "../../manager/api/server.js";
import { createAuthority } from "../../manager/certificates/ca/authority.js";
import { Issuer } from "../../manager/certificates/ca/issuer.js";
import { newJoinTokens } from "../../manager/certificates/ca/join-tokens.js";
import {
  LogReader,
  type LogReaderOptions,
} from "../../manager/dispatcher/node-access/logs/log-reader.js";
import { UsageReader } from "../../manager/dispatcher/node-access/tunnels/usage-reader.js";
import { IMAGE_STORE } from "../../manager/features/images/memory.js";
import { VOLUME_ACCESS, type VolumesOfNodes } from "../../manager/features/volumes/memory.js";
import { FeatureMemory } from "../../manager/leader/core/feature-memory.js";
import { EventLog } from "../../manager/monitoring/events/event-log.js";
import { NO_OBSERVATIONS } from "../../manager/orchestration/orchestrator/core/leader-observations.js";
import { createMemoryStore } from "../../manager/store/memory-store.js";
import { recordChange } from "../../manager/store/records/core/read-records.js";
import type { Store } from "../../manager/store/store.js";
import { FEATURES } from "../../node/features.js";
import type { ClientRole } from "../../shared/docker-api/client-certificate.js";
import { completeSwarmSpec } from "../../shared/docker-api/defaults.js";
import type { NodeSpec } from "../../shared/docker-api/node-spec.js";
import type { RaftMemberReport } from "../../shared/docker-api/raft-report.js";
import {
  FailedPreconditionError,
  NoLeaderError,
  UnauthenticatedError,
} from "../../shared/errors/cluster-error.js";
import { Measurements } from "../../shared/metrics/measurements.js";
import { type ClusterId, newId, type NodeId, type TaskId } from "../../shared/model/ids.js";
import type { Node } from "../../shared/model/node.js";
import type { Task } from "../../shared/model/task.js";
import type { Clock } from "../../shared/ports/clock.js";
import { seededRandom } from "../../shared/ports/random.js";
import { type ApiAnswer, type ApiCall, callApi } from "./api-client.js";
import { testLogger } from "./bug-watch.js";
import { NO_AGENTS, NO_IMAGES, NO_VOLUMES } from "./no-agents.js";
import { patientClock } from "./patient-clock.js";
import { ReleaseLeader } from "./release-leader.js";

const random = seededRandom("api-fixture");

type LogStreams = LogReaderOptions["streams"];

export type { VolumesOfNodes };

const BOOKKEEPING: unknown[] = ["deployment", "deployment-part", "operation"];

export const TASK_TEMPLATE = {
  ContainerSpec: { Image: "skep/busybox:1", Args: ["sleep", "9"] },
};

/** The common fields of all API objects. */
export interface ShownObject {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: Readonly<Record<string, unknown>>;
  readonly PreviousSpec?: Readonly<Record<string, unknown>>;
}

export class ApiFixture {
  readonly socketPath: string;
  readonly store: Store;
  readonly events: EventLog;
  /** A test sets stand-ins here for what the parts of features keep. */
  readonly memory = new FeatureMemory();
  readonly measurements = new Measurements();
  readonly managerId: NodeId = newId<NodeId>(random);
  readonly members: RaftMemberReport[] = [];
  engineSocket: string | undefined;
  role: "manager" | "worker" | "none" = "none";
  /** False during a change of the role, and while a manager waits for its state. */
  isManagerRunning = true;
  /** Set on a locked manager. */
  lockedWith: string | undefined;
  /** Of objects. The store's sequence also counts leases, and audit entries, which are written a second late. */
  changeCount = 0;
  readonly #folder: string;
  readonly #clock: Clock;
  readonly host: ApiHost;
  readonly server: ApiServer;
  readonly #logStreams: LogStreams;
  readonly #tunnels: ApiManager["tunnels"];
  readonly leader: ReleaseLeader;

  constructor(
    options: {
      readonly engineSocket?: string;
      readonly clock?: Clock;
      /** Defaults to a socket in a temporary folder. */
      readonly socketPath?: string;
      readonly logStreams?: LogStreams;
      readonly tunnels?: ApiManager["tunnels"];
      readonly volumes?: VolumesOfNodes;
    } = {},
  ) {
    this.memory.set(VOLUME_ACCESS, options.volumes ?? NO_VOLUMES);
    this.memory.set(IMAGE_STORE, NO_IMAGES);
    this.#logStreams = options.logStreams ?? NO_AGENTS;
    this.#tunnels = options.tunnels ?? NO_AGENTS;
    this.#folder = mkdtempSync(join(tmpdir(), "skep-api-"));
    this.socketPath = options.socketPath ?? join(this.#folder, "skep.sock");
    this.#clock = options.clock ?? patientClock;
    this.store = createMemoryStore({ clock: this.#clock }).store;
    this.store.watch(({ events }) => {
      this.changeCount += events.filter(
        (one) => !BOOKKEEPING.includes(recordChange(one)?.kind),
      ).length;
    });
    this.events = new EventLog({ store: this.store, clock: this.#clock, features: FEATURES });
    this.engineSocket = options.engineSocket;
    const host = this.#host();
    this.host = host;
    this.leader = new ReleaseLeader(host, this.store, this.#clock);
    this.server = createApiServer({
      features: FEATURES,
      host,
      clock: this.#clock,
      random: random.fork("server"),
      logger: testLogger,
      measurements: this.measurements,
    });
  }

  /** In a swarm of one manager by default. */
  static async start(
    options: {
      readonly engineSocket?: string;
      readonly clock?: Clock;
      readonly role?: "manager" | "worker" | "none";
      /** Default: no agent is connected. */
      readonly logStreams?: LogStreams;
      readonly tunnels?: ApiManager["tunnels"];
      readonly volumes?: VolumesOfNodes;
    } = {},
  ): Promise<ApiFixture> {
    const fixture = new ApiFixture(options);
    const role = options.role ?? "manager";
    if (role === "manager") await fixture.#init();
    fixture.role = role;
    if (role === "manager") await fixture.leader.restart();
    await fixture.listen();
    return fixture;
  }

  async listen(): Promise<void> {
    await this.server.listen({ path: this.socketPath });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.leader.stop();
    await this.server.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  get(path: string): Promise<ApiAnswer> {
    return callApi(this.socketPath, { path });
  }

  post(path: string, body: unknown, headers: Record<string, string> = {}): Promise<ApiAnswer> {
    return callApi(this.socketPath, { path, body, headers });
  }

  /** Calls as a client with a certificate of this role. */
  async callAs(role: ClientRole, call: ApiCall): Promise<ApiAnswer> {
    const client = { name: `a-${role}`, role, address: "192.0.2.1" };
    const path = join(this.#folder, `${role}.sock`);
    const door = createServer({ allowHalfOpen: true }, (socket) =>
      this.server.accept(socket, () => client),
    );
    await once(door.listen(path), "listening");
    return await callApi(path, call).finally(() => door.close());
  }

  /** The answers of every route that reads, also about each service, secret and network. */
  async readEverything(): Promise<string> {
    const view = this.store.committed;
    const objects = [...view.services(), ...view.secrets(), ...view.networks()];
    const paths = this.server.routeNames
      .filter((route) => route.startsWith("GET ") && !/\/(?:logs|overview)$/.test(route))
      .map((route) => route.slice("GET ".length))
      .flatMap((path) => [path, ...objects.map(({ id }) => path.replace(":id", id))]);
    const answers = await Promise.all([...new Set(paths)].map((path) => this.get(path)));
    return answers.map(({ text }) => text).join("\n");
  }

  /** Creates a service. @returns its id */
  async create(name: string, spec: Record<string, unknown> = {}): Promise<string> {
    const answer = await this.post("/services/create", {
      Name: name,
      TaskTemplate: TASK_TEMPLATE,
      ...spec,
    });
    if (answer.status !== 201) throw new Error(`creating ${name}: ${answer.text}`);
    return (answer.json as { ID: string }).ID;
  }

  async inspect(path: string): Promise<ShownObject> {
    const answer = await this.get(path);
    if (answer.status !== 200) throw new Error(`${path}: ${answer.text}`);
    return answer.json as ShownObject;
  }

  /** Adds a node with a description. */
  async addNode(
    hostname: string,
    spec: NodeSpec = {},
    id = newId<NodeId>(random),
  ): Promise<NodeId> {
    const node: Node = {
      id,
      version: 0,
      createdAtMs: 0,
      updatedAtMs: 0,
      spec: { Role: "worker", Availability: "active", ...spec },
      description: {
        Hostname: hostname,
        Platform: { OS: "linux", Architecture: "x86_64" },
        Resources: { NanoCPUs: 2e9, MemoryBytes: 4e9 },
        Engine: { EngineVersion: "20.10.24", Labels: { disk: "ssd" } },
      },
      status: { state: "ready", message: "", address: "127.0.0.1" },
    };
    await this.store.update((tx) => tx.apply({ kind: "create-node", node }));
    return id;
  }

  /** Adds a task to the service with this name; pending by default. */
  async addTask(name: string, task: Partial<Task> = {}): Promise<TaskId> {
    const id = newId<TaskId>(random);
    await this.store.update((tx) => {
      const service = tx.view.serviceByName(name);
      if (service === undefined) throw new Error(`no service ${name}`);
      tx.apply({
        kind: "create-task",
        task: {
          id,
          version: 0,
          createdAtMs: 0,
          updatedAtMs: 0,
          serviceId: service.id,
          revision: service.revision,
          slot: 1,
          desired: "running",
          status: { state: "pending", atMs: tx.atMs, message: "pending" },
          ...task,
        },
      });
    });
    return id;
  }

  async #init(): Promise<void> {
    const clusterId = newId<ClusterId>(random);
    const authority = await createAuthority(clusterId, this.#clock.wallMs());
    await this.store.update((tx) =>
      tx.apply({
        kind: "create-cluster",
        cluster: {
          id: clusterId,
          version: 0,
          createdAtMs: 0,
          updatedAtMs: 0,
          spec: completeSwarmSpec({}),
          authority,
          joinTokens: newJoinTokens(authority, random),
          epoch: 1,
        },
      }),
    );
    await this.addNode("manager1", { Role: "manager" }, this.managerId);
  }

  #host(): ApiHost {
    // oxlint-disable-next-line typescript/no-this-alias -- the getter below has its own `this`
    const fixture = this;
    const manager: ApiManager = {
      store: this.store,
      writer: this.store,
      logs: new LogReader({
        store: this.store,
        streams: this.#logStreams,
        clock: this.#clock,
      }),
      tunnels: this.#tunnels,
      usage: new UsageReader(this.#tunnels, this.#clock),
      readIndex: () => Promise.resolve(),
      hasLeader: false,
      electionTimeoutMs: 500,
      confirmUnlockKey: () => undefined,
      whyUnavailable: () => new NoLeaderError("The swarm does not have a leader."),
      forward: () => Promise.reject(new NoLeaderError("The swarm does not have a leader.")),
      isOnlyManager: true,
      checkDemotion: () => undefined,
      issuer: new Issuer({
        store: this.store,
        identity: { current: { certificatePem: "", keyPem: "", rootPem: "" } },
        clock: this.#clock,
        ...{ random, logger: testLogger },
      }),
      followUnlockKey: () => Promise.resolve(),
      backup: () => ({ content: Readable.from([]), hasSecrets: false }),
      events: this.events,
      observations: NO_OBSERVATIONS,
      memory: this.memory,
      raftStatus: () => ({
        memberId: "1.0",
        role: "leader",
        term: 1,
        committedIndex: 1,
        appliedIndex: 1,
        lastIndex: 1,
        log: { firstIndex: 1, bytes: 0 },
        members: this.members,
      }),
      managerStatus: (nodeId) =>
        nodeId === this.managerId
          ? { leader: true, reachability: "reachable", address: "127.0.0.1:2377" }
          : undefined,
      whyNotReplacing: () => undefined,
    };
    return {
      hostname: "manager1",
      genericResources: [{ DiscreteResourceSpec: { Kind: "ssd", Value: 2 } }],
      swarm: {
        status: () => this.#status(),
        init: async () => {
          if (this.role !== "none") {
            throw new FailedPreconditionError(
              'This node is already part of a swarm. Use "docker swarm leave" to leave this swarm and join another one.',
            );
          }
          await this.#init();
          this.role = "manager";
          await this.leader.restart();
          return this.managerId;
        },
        join: () => {
          this.role = "worker";
          return Promise.resolve();
        },
        unlock: (key) => this.#unlock(key),
        restore: () => Promise.resolve(this.managerId),
        leave: ({ forced }) => {
          if (this.role === "manager" && !forced) {
            throw new FailedPreconditionError(
              "You are attempting to leave the swarm on a node that is participating as a manager.",
            );
          }
          this.role = "none";
          return Promise.resolve();
        },
      },
      manager: () => {
        if (this.lockedWith !== undefined) throw swarmLocked();
        if (this.role === "manager" && this.isManagerRunning) return manager;
        throw this.role === "none" ? notInSwarm() : notAManager([]);
      },
      get engineSocket(): string {
        // The interface declares an optional property, which a getter cannot be.
        return fixture.engineSocket as string;
      },
    };
  }

  #unlock(key: string): Promise<void> {
    if (key !== this.lockedWith) return Promise.reject(new UnauthenticatedError("a wrong key"));
    this.lockedWith = undefined;
    return Promise.resolve();
  }

  #status(): LocalNodeStatus {
    if (this.lockedWith !== undefined) {
      const locked = { state: "locked", role: "none", nodeId: "", nodeAddress: "" } as const;
      return { ...locked, managers: [], error: swarmLocked().message };
    }
    const member = this.role !== "none";
    return {
      state: member ? "active" : "inactive",
      role: this.role,
      nodeId: member ? this.managerId : "",
      nodeAddress: member ? "127.0.0.1" : "",
      managers: member ? [{ nodeId: this.managerId, address: "127.0.0.1:2377" }] : [],
      error: "",
    };
  }
}
