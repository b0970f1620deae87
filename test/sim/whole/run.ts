/**
 * Runs one cluster simulation from its plan: the events, a quiet period in which the cluster must
 * converge, and the result.
 */
import { applyWithKeys } from "../../../manager/networks/keys/new-keys.js";
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { ENCRYPTION_PLUGIN } from "../../../shared/model/node.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import { RaftConsensus } from "../agreement/raft-consensus.js";
import { newNode, SimCluster, type SimClusterOptions } from "../cluster/sim-cluster.js";
import { keepProblems } from "../cluster/sim-problems.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import { AddressJobCheck, addressJobLoops, hasAddressJob } from "./address-job-check.js";
import { type Check, CheckContext, TICK_MS, type Violation } from "./check-context.js";
import { checksOf } from "./checks.js";
import { findDeviations } from "./convergence-check.js";
import { describeEvent } from "./describe-event.js";
import { DrainCheck } from "./drain-check.js";
import {
  ENCRYPTION_FAULTS,
  ENCRYPTION_REQUESTS,
  hasEncryption,
  setUpEncryption,
} from "./encryption.js";
import { EncryptionCheck } from "./encryption-check.js";
import { FAULTS } from "./faults.js";
import {
  FLOATING_REQUESTS,
  floatingCheck,
  floatingLoops,
  hasFloating,
} from "./floating-addresses.js";
import { behaviourOf } from "./images.js";
import { hasProblems, LONG_FAULTS } from "./long-faults.js";
import { MANAGER_FAULTS } from "./manager-faults.js";
import { MINIMUM_REQUESTS } from "./minimums.js";
import { NETWORK_FAULTS } from "./network-faults.js";
import { networkRequests } from "./networks.js";
import { oneOffClients } from "./one-off-clients.js";
import type { Plan, PlannedEvent } from "./plan.js";
import { hasPrimaries, PRIMARY_REQUESTS, PrimaryCheck } from "./primaries.js";
import { ProblemCheck } from "./problem-check.js";
import { RouteHealthCheck, routeHealthLoop } from "./route-health-check.js";
import { hasRoutes, ROUTE_REQUESTS } from "./routes.js";
import {
  CANARY_REQUESTS,
  create,
  finalRequests,
  USER_REQUESTS,
  type UserRequest,
} from "./user-requests.js";

export interface RunReport {
  readonly seed: number;
  readonly violation: Violation | undefined;
  /** Equal for two runs of the same seed. */
  readonly fingerprint: string;
  /** Committed commands. */
  readonly commands: number;
  readonly tasks: number;
  /** Time from the last fault until the cluster had converged. */
  readonly convergedMs: number | undefined;
}

/** Retry interval of user requests without a leader. */
const RETRY_MS = 300;
const NOT_DONE: ReadonlySet<string> = new Set(["no-leader", "proposal-dropped", "try-again"]);
const ATTEMPTS_MAX = 30;

/**
 * Longer than any timeout that a fault may have started: the back-off and the delay of a flapping
 * node take a minute each.
 */
const CONVERGENCE_LIMIT_MS = 240_000;
const CHECK_MS = 3_000;
/** Short-lived tasks come and go, so a single check may miss a deviation. */
const STABLE_CHECKS = 3;

export async function runPlan(plan: Plan, print?: (line: string) => void): Promise<RunReport> {
  const cluster = new SimCluster(optionsOf(plan));
  if (hasAddressJob(plan.seed))
    for (const manager of cluster.managers)
      manager.moreLoops = (term) => [...addressJobLoops(term), routeHealthLoop(term)];
  if (hasFloating(plan.seed))
    for (const manager of cluster.managers) manager.moreLoops = floatingLoops;
  if (hasProblems(plan.seed)) keepProblems(cluster);
  if (hasEncryption(plan.seed)) setUpEncryption(cluster);
  await cluster.start();
  const run = new Run(plan, cluster, print ?? (() => undefined));
  return await run.run();
}

function optionsOf({ seed, managers, hosts, ownWorkers, consensus }: Plan): SimClusterOptions {
  const joins = (index: number): "at once" | "later" =>
    hosts[index]?.joinsAtMs === 0 ? "at once" : "later";
  const options = {
    seed: `whole ${seed}`,
    managers,
    workers: hosts.length,
    ownWorkers,
    joins,
    hasWitnesses: seed % 2 === 0,
  };
  if (consensus === undefined) return options;
  return { ...options, consensus: (context) => new RaftConsensus(context, consensus) };
}

class Run {
  readonly #plan: Plan;
  readonly #cluster: SimCluster;
  readonly #context: CheckContext;
  readonly #checks: readonly Check[];
  readonly #repairs = new Set<() => void>();
  #over = false;

  constructor(plan: Plan, cluster: SimCluster, print: (line: string) => void) {
    this.#plan = plan;
    this.#cluster = cluster;
    this.#context = new CheckContext(cluster, print);
    const ofRoutes = hasRoutes(plan.seed) ? [new DrainCheck(this.#context)] : [];
    const ofJob = hasAddressJob(plan.seed)
      ? [new AddressJobCheck(this.#context), new RouteHealthCheck(this.#context)]
      : [];
    this.#checks = [
      ...checksOf(this.#context),
      ...ofRoutes,
      ...ofJob,
      ...(hasFloating(plan.seed) ? [floatingCheck(this.#context)] : []),
      ...(hasPrimaries(plan.seed) ? [new PrimaryCheck(this.#context, plan.seed)] : []),
      ...(hasProblems(plan.seed) ? [new ProblemCheck(this.#context)] : []),
      ...(hasEncryption(plan.seed) ? [new EncryptionCheck(this.#context)] : []),
      ...oneOffClients(this.#context, plan),
    ];
    cluster.store.watch(({ events }) => this.#committed(events));
    cluster.consensus.onViolation = (property, detail) =>
      this.#context.reportViolation(property, detail);
  }

  async run(): Promise<RunReport> {
    const { clock } = this.#cluster;
    this.#setUpHosts();
    this.#tick();
    await clock.advance(2_000);
    for (let number = 0; number < this.#plan.services; number++) {
      this.#request((view, random, atMs) => [create(view, random, atMs)], `service ${number}`);
    }
    await clock.advance(3_000);
    const beginMs = clock.nowMs();
    for (const happening of this.#plan.events) {
      clock.after(happening.atMs, () => this.#runEvent(happening));
    }
    this.#plan.hosts.forEach(({ joinsAtMs }, i) => {
      if (joinsAtMs > 0) clock.after(joinsAtMs, () => this.#join(this.#cluster.workers[i]!));
    });
    await this.#advance(beginMs + this.#plan.untilMs - clock.nowMs());
    for (const repair of this.#repairs) repair();
    this.#context.log("faults repaired");
    const peaceMs = await this.#converge();
    this.#context.log("all templates replaced by working ones");
    this.#request((view, _random, atMs) => finalRequests(view, atMs), "sound templates");
    await this.#converge();
    this.#over = true;
    return this.#report(peaceMs);
  }

  async #advance(ms: number): Promise<void> {
    const endMs = this.#cluster.nowMs + ms;
    while (this.#cluster.nowMs < endMs && this.#context.violations.length === 0) {
      await this.#cluster.clock.advance(Math.min(1_000, endMs - this.#cluster.nowMs));
      this.#checkFailures();
    }
  }

  /** @returns how long the cluster took to converge */
  async #converge(): Promise<number | undefined> {
    const startedMs = this.#cluster.nowMs;
    const elect = this.#cluster.managers.findIndex(({ process }) => process !== undefined);
    if (this.#cluster.leader === undefined) this.#cluster.elect(Math.max(0, elect));
    let deviations: readonly string[] = [];
    for (let stable = 0; this.#cluster.nowMs - startedMs < CONVERGENCE_LIMIT_MS;) {
      await this.#advance(CHECK_MS);
      if (this.#context.violations.length > 0) return undefined;
      deviations = [
        ...findDeviations(this.#context),
        ...this.#checks.flatMap((check) => check.deviations?.() ?? []),
      ];
      stable = deviations.length === 0 ? stable + 1 : 0;
      if (stable >= STABLE_CHECKS) return this.#cluster.nowMs - startedMs;
    }
    this.#context.reportViolation(
      "the cluster converges without faults",
      deviations.slice(0, 5).join("; "),
    );
    return undefined;
  }

  #checkFailures(): void {
    const [failure] = this.#cluster.failures;
    if (failure === undefined) return;
    const stack = failure instanceof Error ? failure.stack : JSON.stringify(failure);
    this.#context.reportViolation("no unexpected errors", stack ?? "");
  }

  #report(convergedMs: number | undefined): RunReport {
    this.#checkFailures();
    const [violation] = this.#context.violations;
    const { view, tasks } = this.#context;
    return {
      seed: this.#plan.seed,
      violation,
      fingerprint: `${this.#cluster.store.stateHash()} ${this.#cluster.nowMs}`,
      commands: view.sequence,
      tasks: tasks.size,
      convergedMs,
    };
  }

  /** Creates the networks, and sets the hosts' resources and the behaviour of containers. */
  #setUpHosts(): void {
    const { seed, hosts } = this.#plan;
    networkRequests(seed).forEach((request, i) => this.#request(request, `network ${i}`));
    const canEncrypt = hasEncryption(seed);
    const plugins = canEncrypt ? ["overlay", ENCRYPTION_PLUGIN] : ["overlay"];
    this.#cluster.workers.forEach(({ engine, name, nodeId, hasJoined }, i) => {
      const { nanoCpus, memoryBytes, generics } = hosts[i]!;
      engine.behaviourOf = ({ taskId, template }) => {
        const image = template.template.ContainerSpec?.Image;
        return behaviourOf(image, seededRandom(`whole ${seed}/${taskId}`));
      };
      engine.disconnect();
      engine.description = {
        Hostname: name,
        Release: { StateFormat: STATE_FORMAT, ...(canEncrypt && { SwitchesEncryption: true }) },
        Platform: { OS: "linux", Architecture: "x86_64" },
        Engine: { Plugins: plugins.map((Name) => ({ Type: "Network", Name })) },
        Resources: {
          NanoCPUs: nanoCpus,
          MemoryBytes: memoryBytes,
          GenericResources: [...generics],
        },
      };
      engine.reconnect();
      if (hasJoined) this.#label(nodeId);
    });
  }

  #label(nodeId: NodeId): void {
    const index = this.#cluster.workers.findIndex((worker) => worker.nodeId === nodeId);
    const { zone } = this.#plan.hosts[index]!;
    this.#request((view) => {
      const node = view.node(nodeId);
      if (node === undefined) return [];
      return [{ kind: "update-node", nodeId, spec: { ...node.spec, Labels: { zone } } }];
    }, `label ${nodeId}`);
  }

  /** Creates the worker's node; its agent joins afterwards. */
  #join(worker: SimWorker): void {
    const { nodeId } = worker;
    const make: UserRequest = (view) => (view.node(nodeId) === undefined ? [newNode(nodeId)] : []);
    this.#request(make, `${nodeId} joins`, () => {
      worker.join();
      this.#label(nodeId);
    });
  }

  #runEvent({ kind, number }: PlannedEvent): void {
    const random = seededRandom(`whole ${this.#plan.seed}/happening ${number}`);
    const fault =
      FAULTS[kind] ??
      MANAGER_FAULTS[kind] ??
      NETWORK_FAULTS[kind] ??
      LONG_FAULTS[kind] ??
      ENCRYPTION_FAULTS[kind];
    const request =
      USER_REQUESTS[kind] ??
      CANARY_REQUESTS[kind] ??
      MINIMUM_REQUESTS[kind] ??
      ROUTE_REQUESTS[kind] ??
      PRIMARY_REQUESTS[kind] ??
      FLOATING_REQUESTS[kind] ??
      ENCRYPTION_REQUESTS[kind];
    if (request !== undefined) this.#request(request, `${number} ${kind}`);
    if (fault === undefined) return;
    const { lastsMs, begin } = fault;
    const forMs = lastsMs[0] + random.below(lastsMs[1] - lastsMs[0]);
    this.#context.log(`${number} ${kind} for ${forMs} ms`);
    const repair = begin(this.#cluster, random);
    const once = (): void => {
      if (this.#repairs.delete(once)) repair();
    };
    this.#repairs.add(once);
    this.#cluster.clock.after(forMs, once);
  }

  #request(
    request: UserRequest,
    name: string,
    then: () => void = () => undefined,
    attempt = 1,
  ): void {
    const { consensus, clock } = this.#cluster;
    const random = seededRandom(`whole ${this.#plan.seed}/${name}`);
    const retry = (): void => {
      if (attempt < ATTEMPTS_MAX)
        clock.after(RETRY_MS, () => this.#request(request, name, then, attempt + 1));
    };
    const written = consensus.update((tx) => {
      for (const change of request(tx.view, random, tx.atMs)) applyWithKeys(tx, change, random);
    });
    written.then(
      () => {
        this.#context.log(`done: ${name}`);
        then();
      },
      (error: unknown) => {
        if (!(error instanceof ClusterError)) this.#cluster.failures.push(error);
        else if (NOT_DONE.has(error.code)) retry();
        else this.#context.log(`refused: ${name}: ${error.message}`);
      },
    );
  }

  #committed(events: readonly StoreEvent[]): void {
    for (const event of events) {
      this.#context.onEvent(event);
      const text = describeEvent(event);
      if (text !== undefined) this.#context.log(text);
    }
    for (const check of this.#checks) check.committed?.(events);
  }

  #tick(): void {
    if (this.#over) return;
    this.#context.tick();
    for (const check of this.#checks) check.tick?.();
    this.#cluster.clock.after(TICK_MS, () => this.#tick());
  }
}
