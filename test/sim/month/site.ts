/** A site of three managers and a worker: the simulation of releases, with the loops of volumes and the keeper of problems. */
import { EventEmitter } from "node:events";

import {
  planServiceCreate,
  splitSpec,
} from "../../../manager/api/services/core/service-changes.js";
import { lastFailure } from "../../../manager/features/volumes/operations/core/backup-log/failures.js";
import { putRepository } from "../../../manager/features/volumes/records/write-volumes.js";
import { runningOperations } from "../../../manager/leader/operations/core/read-operations.js";
import { isUpdateInProgress } from "../../../manager/orchestration/orchestrator/core/updater/update-settings.js";
import {
  allOperations,
  allVolumes,
  backupLogOf,
  repositoryFacts,
} from "../../../manager/scheduling/volumes/core/lookup/read-volumes.js";
import type { StoreEvent } from "../../../manager/store/core/change.js";
import { recordChange } from "../../../manager/store/records/core/read-records.js";
import type { Transaction } from "../../../manager/store/store-access.js";
import { MINUTE_MS, SECOND_MS } from "../../../shared/core/time.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import { CLUSTER_BACKUP } from "../../../shared/model/backup.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import { PROGRESS_TIMEOUT_MS } from "../../../shared/model/release.js";
import type { SimCluster } from "../cluster/sim-cluster.js";
import { keepProblems, presentFindings } from "../cluster/sim-problems.js";
import type { RunOptions } from "../operation-seeds.js";
import { FIRST_VERSION } from "../releases/versions.js";
import { World } from "../releases/world.js";
import { GOOD_CONDITIONS } from "../volumes/node-calls.js";
import type { SimRepository } from "../volumes/sim-storage.js";
import { volumeLoops } from "../volumes/world.js";
import { electPrimaries, EVERY_ROUND, REPLICATED_DATA, SERVICES, slowDown } from "./services.js";

const REPOSITORY = { repository: "/backups", image: "restic", schedule: EVERY_ROUND, keep: "2" };
const TRANSFER_MS_MAX = 40 * SECOND_MS;
const WAIT_LIMIT_MS = 20 * MINUTE_MS;
const POLL_MS = 2 * SECOND_MS;

export class Site {
  readonly world: World;
  readonly cluster: SimCluster;
  readonly #repository: SimRepository = {
    backups: [],
    quality: "good",
    live: new Map([[REPLICATED_DATA, { root: "rows", writes: [] }]]),
    restored: new Map(),
    open: new Set(),
    nodeKeys: new Set(),
    events: new EventEmitter(),
  };
  /** The kind of each activity, operation on volumes and run of a job that has completed. */
  readonly completed: string[] = [];
  version = FIRST_VERSION;

  /** All services run when this returns. */
  static async start(seed: string, print?: RunOptions["print"]): Promise<Site> {
    const site = new Site(seed, print);
    await site.#setUp();
    return site;
  }

  private constructor(seed: string, print: RunOptions["print"]) {
    const size = { workers: 4, ownWorkers: 3 };
    this.world = new World({ seed, print, size, timeoutMs: PROGRESS_TIMEOUT_MS });
    const { cluster, context, hosts } = this.world;
    this.cluster = cluster;
    const volumes = {
      cluster,
      hosts,
      repository: this.#repository,
      conditions: { ...GOOD_CONDITIONS, transferMs: TRANSFER_MS_MAX },
      log: (line: string) => context.log(line),
    };
    for (const manager of cluster.managers) {
      const { host, moreLoops } = manager;
      manager.moreLoops = (term) => [...moreLoops(term), ...volumeLoops(volumes, host, term)];
    }
    for (const { engine } of cluster.workers) slowDown(engine);
    keepProblems(cluster);
    electPrimaries(context);
    cluster.store.watch(({ events }) => events.forEach((event) => this.#observe(event)));
  }

  async #setUp(): Promise<void> {
    await this.cluster.start();
    await this.write((tx) => {
      const { atMs, view } = tx;
      putRepository(tx, { ...repositoryFacts(view), settings: REPOSITORY });
      for (const spec of SERVICES)
        tx.apply(
          planServiceCreate(view, spec.Name as ServiceId, splitSpec(completeServiceSpec(spec)), {
            atMs,
          }),
        );
    });
    await this.world.deployWithoutFaults(this.version);
    await this.awaitRest();
  }

  /** A user's request, which is repeated if an election loses it. */
  async write(write: (tx: Transaction) => unknown): Promise<void> {
    let unanswered = ["a request has no answer"];
    this.world.clients.write(write).then(
      () => (unanswered = []),
      (error: unknown) => this.cluster.failures.push(error),
    );
    await this.awaitEnd(() => unanswered);
  }

  /** @param unfinished describes what is still under way */
  async awaitEnd(unfinished: () => readonly string[]): Promise<void> {
    const { cluster, world } = this;
    const endMs = cluster.nowMs + WAIT_LIMIT_MS;
    do {
      await world.advance(POLL_MS);
      if (world.violation !== undefined || unfinished().length === 0) return;
    } while (cluster.nowMs < endMs);
    world.context.reportViolation("all work ends", unfinished().join("; "));
  }

  /** Waits until no rule finds anything, and nothing will happen before the next scheduled time. */
  async awaitRest(): Promise<void> {
    await this.awaitEnd(() => {
      const { view } = this.cluster;
      const logs = [repositoryFacts(view), ...allVolumes(view)].map(({ backups }) => backups);
      const retried = logs.flatMap((log) => [
        lastFailure(log, "backup"),
        lastFailure(log, "verify"),
      ]);
      const busy = view
        .services()
        .filter(
          ({ schedule, update }) =>
            isUpdateInProgress(update) || schedule?.runs.at(-1)?.state === "running",
        );
      return [
        ...presentFindings(this.cluster).map(({ cause }) => cause),
        ...runningOperations(view, "deploy", "watch", "drain").map(({ operation }) => operation.ID),
        ...allOperations(view).map(({ operation, step }) => `${operation}: ${step}`),
        ...retried.filter((failure) => failure !== undefined).map(({ message }) => message),
        ...busy.map(({ id }) => `${id} is busy`),
      ];
    });
  }

  #observe(event: StoreEvent): void {
    if (event.type === "task" && event.after?.run !== undefined) {
      const hasChanged = event.after.status.state !== event.before?.status.state;
      if (hasChanged && event.after.status.state === "complete") this.completed.push("job");
    }
    const { after, before } = recordChange(event) ?? {};
    if (after?.kind === "problem" && before === undefined) {
      const { Cause, Kind } = after.facts.problem;
      this.world.context.reportViolation("healthy operation opens no problem", `${Kind}: ${Cause}`);
    }
    if (before?.kind !== "volume-operation" || after !== undefined) return;
    const [key = CLUSTER_BACKUP] = before.facts.volumes;
    const { message, operation, result } = backupLogOf(this.cluster.view, key).history[0]!;
    this.world.context.log(`${operation} of ${key} ${result}: ${message}`);
    if (result === "completed") this.completed.push(operation);
  }
}
