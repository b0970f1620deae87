/**
 * A simulated worker host: engine and disk live as long as the host, while the process of its
 * (real) agent may restart.
 */
import { EngineUnavailableError } from "../../../shared/errors/engine-errors.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { NodeNetworks } from "../../../shared/model/node-networks.js";
import type { Probe, Reach } from "../../../shared/model/probe.js";
import type { RouterReport, RouteTable } from "../../../shared/model/route-table.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import { CLUSTER_PORT } from "../../../shared/rpc/host-port.js";
import { Agent, type AgentOptions } from "../../../worker/agent/agent.js";
import { NodeRemovedError } from "../../../worker/agent/agent-errors.js";
import type { SessionState } from "../../../worker/agent/manager-sessions.js";
import type { Engine } from "../../../worker/engine/engine.js";
import type { Caddy } from "../../../worker/routes/caddy.js";
import { RequestDrain } from "../../../worker/routes/request-drain.js";
import { SimulatedEngine } from "../simulated-engine.js";
import { AgentDisk } from "./agent-disk.js";
import type { Network } from "./network.js";
import { ProcessEngine } from "./process-access.js";
import { ProcessClock } from "./process-clock.js";
import type { SimKernel } from "./sim-kernel.js";

/** Maximum time to apply a network change to the kernel. */
const APPLIED_MS = 40;
/** Retry interval if the engine is unavailable while the node leaves. */
const LEAVE_RETRY_MS = 500;

export interface SimWorkerOptions {
  readonly name: string;
  readonly managers: readonly string[];
  readonly network: Network;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly onFailed: (error: unknown) => void;
  /** `later`: not a member of the cluster until `join` is called. */
  readonly joins: "at once" | "later";
  /** Absent for a release without witnesses. */
  readonly probe?: (witness: SimWorker, probe: Probe) => Promise<Reach>;
}

export class SimWorker {
  readonly name: string;
  nodeId: NodeId;
  readonly engine: SimulatedEngine;
  readonly disk: AgentDisk;
  state: SessionState = { kind: "searching", reason: "not started" };
  /** Start of its session, or of the time without one. */
  stateSinceMs = 0;
  lagMs = 0;
  /** `packets`: a third of the attempts of its probes fail. `results`: it reports none. */
  probeLoss: "none" | "packets" | "results" = "none";
  readonly #options: SimWorkerOptions;
  /** The node was removed and has stopped its tasks. */
  hasLeft = false;
  /** The last network state that it received. */
  networks: NodeNetworks | undefined;
  /** The last table of routes that it received. */
  routes: RouteTable | undefined;
  router: Pick<Caddy, "busyAddresses"> | undefined;
  /** Only simulations of encryption need the state of the kernel. */
  kernel: SimKernel | undefined;
  /** Called at each start of the process. */
  volumeOptions: (process: ProcessClock, engine: Engine) => Partial<AgentOptions> = () => ({});
  onPowerCut: () => void = () => undefined;
  /** The clock of the host, for its later processes. */
  clock: Clock;
  #hasJoined: boolean;
  #agent: Agent | undefined;
  #lives = 0;
  #process: ProcessClock | undefined;
  #stop = new AbortController();

  constructor(options: SimWorkerOptions) {
    const { name, clock, random } = options;
    this.#options = options;
    this.name = name;
    this.clock = clock;
    this.#hasJoined = options.joins === "at once";
    this.nodeId = name as NodeId;
    this.disk = new AgentDisk(clock);
    const faults = { lostAnswersPerMille: 0, refusalsPerMille: 0 };
    this.engine = new SimulatedEngine(clock, random.fork("engine"), faults);
  }

  get process(): ProcessClock | undefined {
    return this.#process;
  }

  /** That of the last process. */
  get agent(): Agent | undefined {
    return this.#agent;
  }

  start(): void {
    if (this.#process !== undefined || this.hasLeft || !this.#hasJoined) return;
    const { random, logger, managers, name, network, onFailed, probe } = this.#options;
    const life = random.fork(`life ${++this.#lives}`);
    const process = new ProcessClock(this.clock, life.fork("lag"));
    process.lagMs = this.lagMs;
    this.#process = process;
    this.#stop = new AbortController();
    const drain = new RequestDrain({
      networks: () => this.networks?.networks ?? [],
      caddies: () => (this.router ? [this.router] : []),
      retained: () => new Set(),
      clock: process,
      logger,
    });
    drain.run(this.#stop.signal).catch(onFailed);
    this.kernel?.start(process, logger, this.#stop.signal).catch(onFailed);
    const engine = new ProcessEngine(this.engine, process);
    const agent = new Agent({
      engine,
      managers,
      connect: (address) => network.connect(name, process, address),
      checkReachable: (address, signal) => network.reach(name, process, address, signal),
      networks: {
        update: (state, applied) => {
          this.networks = state;
          process.after(life.below(APPLIED_MS), () => {
            if (this.networks !== state) return;
            if (this.router) drain.follow(applied);
            else applied();
          });
          return this.kernel?.update(state) ?? Promise.resolve();
        },
      },
      ...(probe && { witness: { port: CLUSTER_PORT, probe: (asked) => probe(this, asked) } }),
      ...this.volumeOptions(process, engine),
      storage: this.disk.openFor(process),
      clock: process,
      random: life,
      logger,
      onRoutes: (table) => void (this.routes = table),
      onState: (state) => this.#enter(state),
    });
    this.#agent = agent;
    agent.run({ signal: this.#stop.signal }).catch((error: unknown) => {
      if (error instanceof NodeRemovedError) void this.#leave(agent, process);
      else onFailed(error);
    });
  }

  get hasJoined(): boolean {
    return this.#hasJoined;
  }

  /** Call once its node exists. */
  join(nodeId = this.nodeId): void {
    this.nodeId = nodeId;
    this.hasLeft = false;
    this.#hasJoined = true;
    this.start();
  }

  /** The host's own part of `swarm leave --force`. */
  leave(): void {
    this.kill();
    this.#hasJoined = false;
    this.disk.assignments = undefined;
    this.disk.statuses = [];
    for (const taskId of this.engine.present()) this.engine.removeManually(taskId);
  }

  hostChanged(): void {
    this.#process?.enter(() => this.#agent?.hostChanged());
  }

  reportRouter(report: RouterReport): void {
    this.#process?.enter(() => this.#agent?.reportRouter(report));
  }

  /** SIGKILL. */
  kill(): void {
    const process = this.#process;
    if (process === undefined) return;
    process.kill();
    this.#process = undefined;
    this.#options.network.died(process);
    this.#enter({ kind: "searching", reason: "killed" });
  }

  beLate(lagMs: number): void {
    this.lagMs = lagMs;
    if (this.#process !== undefined) this.#process.lagMs = lagMs;
  }

  /** Stops all tasks after the node was removed, as the daemon does. */
  async #leave(agent: Agent, process: ProcessClock): Promise<void> {
    this.#enter({ kind: "searching", reason: "removed" });
    while (process.state !== "dead") {
      try {
        await agent.leave({ signal: this.#stop.signal });
        this.hasLeft = true;
        return;
      } catch (error) {
        if (!(error instanceof EngineUnavailableError)) this.#options.onFailed(error);
        await process.sleep(LEAVE_RETRY_MS, this.#stop.signal);
      }
    }
  }

  #enter(state: SessionState): void {
    if (state.kind !== this.state.kind) this.stateSinceMs = this.#options.clock.nowMs();
    this.state = state;
  }
}
