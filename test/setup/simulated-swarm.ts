/**
 * The real API and leader with the simulated hosts of the transcripts, for tests of commands that
 * wait. Time passes only while a command, or the test, sleeps.
 */
import { imageChangeKeeper } from "../../manager/features/routes/image-change/image-change.js";
import { routerKeeper } from "../../manager/features/routes/router-keeper.js";
import { runLoops } from "../../manager/leader/loops/control-loop.js";
import { problemKeeper } from "../../manager/monitoring/problems/problem-keeper.js";
import { FEATURES } from "../../node/features.js";
import type { NodeDescription } from "../../shared/docker-api/node-spec.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import type { Task } from "../../shared/docker-api/task.js";
import type { NodeId } from "../../shared/model/ids.js";
import type { NodeState } from "../../shared/model/node.js";
import { seededRandom } from "../../shared/ports/random.js";
import { STATE_FORMAT } from "../../shared/rpc/state-format.js";
import { SimulatedHosts } from "../scenarios/hosts.js";
import { lead, type Term } from "../scenarios/world.js";
import { ApiFixture, type VolumesOfNodes } from "./api-fixture.js";
import { testLogger } from "./bug-watch.js";
import { checkAllWrites } from "./check-writes.js";
import { NO_VOLUMES } from "./no-agents.js";
import { runSkep, type SkepOptions, type SkepRun } from "./run-skep.js";
import { SleepingClock } from "./sleeping-clock.js";

const COMPOSE_PATH = "/app/compose.yml";
const DESCRIPTION = {
  Engine: { Plugins: [{ Type: "Network", Name: "overlay" }] },
  Release: { Version: "test", StateFormat: STATE_FORMAT },
  Volumes: {},
};

/** The hosts have every path, and no access to their volumes. */
const WITH_ALL_PATHS: VolumesOfNodes = {
  read: (...request) => NO_VOLUMES.read(...request),
  write: (...request) => NO_VOLUMES.write(...request),
  remove: (...request) => NO_VOLUMES.remove(...request),
  carryOut: async (nodeId, order, context) => {
    if (order.kind !== "find-path") await NO_VOLUMES.carryOut(nodeId, order, context);
  },
};

type RunOptions = Omit<SkepOptions, "socketPath" | "clock">;

export class SimulatedSwarm {
  readonly api: ApiFixture;
  readonly clock: SleepingClock;
  readonly hosts: SimulatedHosts;
  readonly #term: Term;
  #routerTerm = new AbortController();
  #routerKeeper: Promise<unknown> | undefined;
  #problemTerm = new AbortController();
  #problemKeeper: Promise<unknown> | undefined;

  private constructor(api: ApiFixture, clock: SleepingClock) {
    this.api = api;
    this.clock = clock;
    this.hosts = new SimulatedHosts(api.store, clock);
    this.#term = lead(api.store, clock, seededRandom("simulated swarm"));
  }

  /** With the nodes `manager1`, `n1` and `n2`, which report their volumes. */
  static async start(
    agents: Pick<
      NonNullable<Parameters<typeof ApiFixture.start>[0]>,
      "logStreams" | "tunnels" | "volumes"
    > = {},
  ): Promise<SimulatedSwarm> {
    const clock = new SleepingClock();
    const swarm = new SimulatedSwarm(
      await ApiFixture.start({ volumes: WITH_ALL_PATHS, ...agents, clock }),
      clock,
    );
    for (const name of ["n1", "n2"]) await swarm.api.addNode(name);
    for (const name of ["manager1", "n1", "n2"]) await swarm.report(name, DESCRIPTION);
    return swarm;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#term.stop.abort();
    this.#routerTerm.abort();
    this.#problemTerm.abort();
    await Promise.all([this.#term.ended, this.#routerKeeper, this.#problemKeeper]);
    await this.api[Symbol.asyncDispose]();
  }

  /** The routers are tasks like any other: they report nothing, and try no route. A second call begins a new term. */
  keepRouters(): void {
    this.#routerTerm.abort();
    this.#routerTerm = new AbortController();
    const options = { store: this.api.store, clock: this.clock, logger: testLogger };
    const keeper = routerKeeper({ ...options, random: seededRandom("routers") });
    const updates = imageChangeKeeper({ ...options, checkWrites: checkAllWrites });
    const ended = runLoops([keeper, updates], options, this.#routerTerm.signal);
    this.#routerKeeper = Promise.all([this.#routerKeeper, ended]);
  }

  /** A second call begins a new term. @param lastLines what every failed task has printed */
  keepProblems(lastLines: string[] = []): void {
    this.#problemTerm.abort();
    this.#problemTerm = new AbortController();
    const manager = {
      managerStatus: () => undefined,
      logs: { lastLines: () => Promise.resolve(lastLines) },
    };
    const context = { store: this.api.store, manager, clock: this.clock, logger: testLogger };
    const ended = runLoops(
      [problemKeeper({ ...context, features: FEATURES })],
      context,
      this.#problemTerm.signal,
    );
    this.#problemKeeper = Promise.all([this.#problemKeeper, ended]);
  }

  skep(line: string, options: RunOptions = {}): Promise<SkepRun> {
    const { clock } = this;
    return runSkep(line.trim().split(/ +/), { ...options, clock, socketPath: this.api.socketPath });
  }

  /** Deploys the stack `shop`. */
  deploy(compose: string, flags = "", files: RunOptions["files"] = {}): Promise<SkepRun> {
    const line = `stack deploy --resolve-image never -c ${COMPOSE_PATH} ${flags} shop`;
    return this.skep(line, { files: { [COMPOSE_PATH]: compose, ...files } });
  }

  async service(name: string): Promise<Service> {
    return (await this.api.inspect(`/services/${name}`)) as unknown as Service;
  }

  /** Those that should run, or have completed. */
  async tasks(service: string): Promise<Task[]> {
    const { ID } = await this.service(service);
    return ((await this.api.get("/tasks")).json as Task[]).filter(
      ({ ServiceID, DesiredState, Status }) =>
        ServiceID === ID && (DesiredState === "running" || Status.State === "complete"),
    );
  }

  nodeId(hostname: string): NodeId {
    const nodes = this.api.store.committed.nodes();
    return nodes.find(({ description }) => description?.Hostname === hostname)!.id;
  }

  /** The node describes itself in another way, or has another state. */
  async report(hostname: string, change: NodeDescription, state?: NodeState): Promise<void> {
    const nodeId = this.nodeId(hostname);
    if (state === "down") this.hosts.disconnect(nodeId);
    if (state === "ready") this.hosts.reconnect(nodeId);
    await this.api.store.update((tx) => {
      const node = tx.view.node(nodeId)!;
      const status = { ...node.status, state: state ?? node.status.state };
      const description = { ...node.description, ...change };
      tx.apply({ kind: "observe-node", nodeId, status, description });
    });
  }
}
