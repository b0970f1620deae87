/** A simulated cluster with one stack. Deployments, watches, the orchestration and the agents are the real code. */
import { EventEmitter } from "node:events";

import { ROUTERS } from "../../../manager/features/routes/memory.js";
import { routerKeeper } from "../../../manager/features/routes/router-keeper.js";
import { routeMonitor } from "../../../manager/features/routes/traffic/route-monitor.js";
import type { DeploymentOptions } from "../../../manager/features/stacks/deployments/deployments.js";
import { releaseLoops } from "../../../manager/features/stacks/deployments/release-loops.js";
import { VOLUME_ACCESS } from "../../../manager/features/volumes/memory.js";
import type { LeaderLoop } from "../../../manager/leader/loops/loop.js";
import { runningOperations } from "../../../manager/leader/operations/core/read-operations.js";
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { listRecords, recordChange } from "../../../manager/store/records/core/read-records.js";
import { FEATURES } from "../../../node/features.js";
import { HOUR_MS, MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import type { Operation } from "../../../shared/docker-api/operation.js";
import type { TaskId } from "../../../shared/model/ids.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { SimCluster, type SimClusterOptions } from "../cluster/sim-cluster.js";
import type { Term } from "../cluster/sim-manager.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import { VolumeHost } from "../volumes/volume-host.js";
import type { Violation } from "../whole/check-context.js";
import { describeEvent } from "../whole/describe-event.js";
import { Clients } from "./clients.js";
import { ReleaseContext } from "./databases.js";
import { directoryCopier } from "./directory-copier.js";
import { findEndViolation } from "./end-check.js";
import { openTunnel, reportTraffic, statusOf } from "./routers.js";
import { currentLease } from "./stack-state.js";
import { StepCheck } from "./step-check.js";
import { behaviourOf, FIRST_VERSION, type Version } from "./versions.js";

interface WorldOptions extends Pick<SimClusterOptions, "consensus" | "seed"> {
  readonly print?: ((line: string) => void) | undefined;
  readonly size?: Pick<SimClusterOptions, "ownWorkers" | "workers">;
  /** The timeout of each deployment. */
  readonly timeoutMs?: number;
}

/** It is enough for three deployments and their undos to reach their timeouts. */
const OPERATIONS_LIMIT_MS = 15 * MINUTE_MS;
/** The back-off of a task and the delay of a flapping node take a minute each. */
const CONVERGENCE_LIMIT_MS = 3 * MINUTE_MS;
const POLL_MS = 250;

export class World {
  readonly cluster: SimCluster;
  readonly context: ReleaseContext;
  readonly clients: Clients;
  readonly hosts: readonly VolumeHost[];
  readonly ended: Operation[] = [];

  /** The first version runs when this returns. */
  static async start(options: WorldOptions): Promise<World> {
    const world = new World(options);
    await world.cluster.start();
    await world.deployWithoutFaults(FIRST_VERSION);
    return world;
  }

  constructor({ print, size, timeoutMs, ...options }: WorldOptions) {
    this.cluster = new SimCluster({
      ...options,
      managers: 3,
      workers: 3,
      ownWorkers: 1,
      ...size,
      hasWitnesses: true,
    });
    this.context = new ReleaseContext(this.cluster, print ?? (() => undefined));
    this.clients = new Clients(this.context, timeoutMs);
    const { consensus, managers, store, workers } = this.cluster;
    for (const manager of managers) manager.moreLoops = (term) => this.#loopsOf(term);
    this.hosts = workers.map((worker) => this.#setUpHost(worker));
    consensus.onViolation = (property, detail) => this.context.reportViolation(property, detail);
    const check = new StepCheck(this.context, this.clients.versions);
    store.watch(({ events }) => {
      for (const event of events) this.#observe(event);
      check.committed(events);
    });
    this.#tick();
  }

  /** The first violation ends the run. */
  get violation(): Violation | undefined {
    return this.context.violations[0];
  }

  /** @returns false if the limit or a violation came first */
  async until(holds: () => boolean, limitMs = OPERATIONS_LIMIT_MS): Promise<boolean> {
    const { clock } = this.cluster;
    const endMs = clock.nowMs() + limitMs;
    while (this.violation === undefined && clock.nowMs() < endMs) {
      if (holds()) return true;
      await clock.advance(Math.min(POLL_MS, endMs - clock.nowMs()));
    }
    return false;
  }

  async advance(ms: number): Promise<void> {
    await this.until(() => false, ms);
  }

  /** A good version must succeed from any state of the stack. This does not wait for its watch. */
  async deployWithoutFaults(version: Version): Promise<void> {
    if (this.violation !== undefined) return;
    const id = this.clients.deploy(version);
    await this.until(
      () => !this.clients.running.has(id) && currentLease(this.cluster.view) === undefined,
    );
    const operation = this.ended.find(({ ID }) => ID === id);
    if (operation?.State !== "succeeded")
      this.context.reportViolation(
        "a good release succeeds without faults",
        operation?.Message ?? id,
      );
    if (listRecords(this.cluster.view, "route-owners").length > 0)
      this.context.reportViolation("a release that succeeds leaves no route moving", id);
    await this.checkStack();
  }

  async awaitOperations(): Promise<void> {
    const unfinished = (): string[] => [
      ...this.clients.running,
      ...runningOperations(this.cluster.view, "deploy", "rollback", "watch").map(
        ({ operation }) => operation.ID,
      ),
      ...listRecords(this.cluster.view, "deployment", "deployment-part", "one-off").map(
        ({ key }) => key,
      ),
    ];
    // The watch of an undo waits for an hour if the former version is as bad as the undone one.
    const limitMs = OPERATIONS_LIMIT_MS + HOUR_MS;
    if (
      !(await this.until(() => unfinished().length === 0, limitMs)) &&
      this.violation === undefined
    )
      this.context.reportViolation(
        "every operation ends, and leaves no lease or part",
        unfinished().join(", "),
      );
  }

  async checkStack(): Promise<void> {
    const find = (): Violation | undefined => findEndViolation(this.context, this.clients.versions);
    await this.until(() => find() === undefined, CONVERGENCE_LIMIT_MS);
    const violation = this.violation === undefined ? find() : undefined;
    if (violation !== undefined) this.context.reportViolation(violation.property, violation.detail);
  }

  #loopsOf(term: Term): LeaderLoop[] {
    const { clock, memory, random, store, taskLoops } = term;
    const manager: DeploymentOptions["manager"] = {
      store: Object.assign(store, { audit: () => [] }),
      logs: {
        lastLines: (_taskId, _count, signal) => clock.sleep(SECOND_MS, signal).then(() => []),
      },
      tunnels: { open: (nodeId) => clock.deliver(openTunnel(this.context, nodeId)) },
      get observations() {
        return taskLoops.orchestrator.observations;
      },
      memory,
    };
    memory.set(VOLUME_ACCESS, directoryCopier(this.context, this.hosts, clock));
    return [
      ...releaseLoops({ ...term, features: FEATURES, manager }),
      routerKeeper({ ...term, random: random.fork("router") }),
      routeMonitor({ ...term, routers: () => memory.find(ROUTERS) }),
    ];
  }

  #setUpHost(worker: SimWorker): VolumeHost {
    const { clock, random } = this.cluster;
    const host = new VolumeHost(worker, {
      clock,
      random: random.fork(`disk ${worker.name}`),
      events: new EventEmitter(),
    });
    const { engine } = host.worker;
    const registerVolumes = engine.behaviourOf;
    const images = new Map<TaskId, string>();
    engine.description = {
      ...engine.description,
      Engine: { Plugins: [{ Type: "Network", Name: "overlay" }] },
    };
    engine.behaviourOf = (run) => {
      registerVolumes(run);
      const image = run.template.template.ContainerSpec?.Image ?? "";
      images.set(run.taskId, image);
      return behaviourOf(image, seededRandom(run.taskId));
    };
    engine.httpStatusOf = (taskId) => statusOf(this.context, images.get(taskId) ?? "");
    return host;
  }

  #observe(event: StoreEvent): void {
    this.context.onEvent(event);
    const text = describeEvent(event);
    if (text !== undefined) this.context.log(text);
    const record = recordChange(event)?.after;
    if (record?.kind !== "operation") return;
    const { operation } = record.facts;
    const progress =
      operation.Message ?? operation.Rows.map(({ Name, Text }) => `${Name}: ${Text}`).join("; ");
    this.context.log(
      `operation ${operation.ID} (${operation.Kind}) ${operation.State}: ${progress}`,
    );
    if (operation.State !== "running") this.ended.push(operation);
  }

  #tick(): void {
    const { clock, failures, workers } = this.cluster;
    for (const failure of failures.splice(0))
      this.context.reportViolation(
        "no unexpected errors",
        (failure as Error).stack ?? String(failure),
      );
    this.context.crashClientsOfDatabase();
    for (const worker of workers) reportTraffic(this.context, worker);
    clock.after(SECOND_MS, () => this.#tick());
  }
}
