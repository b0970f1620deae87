/**
 * Routers and an address job whose runs are slow, fail or hang. Its containers write to a zone, which they also
 * reach while their host is cut off. No run lacks addresses or overlaps another without a fault, and in the end
 * the zone has exactly the routers that run.
 */
import {
  planServiceCreate,
  splitSpec,
} from "../../../manager/api/services/core/service-changes.js";
import { addressJobKeeper } from "../../../manager/features/routes/address-jobs/address-job-keeper.js";
import type { Loop } from "../../../manager/leader/loops/loop.js";
import type { Transaction } from "../../../manager/store/store-access.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import type { ServiceId, TaskId } from "../../../shared/model/ids.js";
import { PUBLIC_ADDRESS_LABEL } from "../../../shared/model/public-address.js";
import { seededRandom } from "../../../shared/ports/random.js";
import { addressJob, ROUTER_STAND_IN } from "../../routes/address-job-specs.js";
import type { Term } from "../cluster/sim-manager.js";
import type { SimWorker } from "../cluster/sim-worker.js";
import { pick } from "../pick.js";
import type { Check, CheckContext } from "./check-context.js";

export const FIRST_ADDRESS_JOB_SEED = 500_000;
const SEEDS = 100_000;

const JOB = "dns" as ServiceId;
const ROUTER = "router" as ServiceId;
const SPECS = new Map([
  [JOB, addressJob("plain", { "skep.schedule.timeout": "20s" })],
  [ROUTER, ROUTER_STAND_IN],
]);
const SET_UP_PERIOD_MS = 1_000;

export function hasAddressJob(seed: number): boolean {
  return seed >= FIRST_ADDRESS_JOB_SEED && seed < FIRST_ADDRESS_JOB_SEED + SEEDS;
}

/** The simulated users leave these services alone. */
export function isOfAddressJobCheck(id: ServiceId): boolean {
  return SPECS.has(id);
}

export function addressJobLoops(term: Term): Loop[] {
  return [addressJobKeeper({ ...term, reportOf: () => undefined })];
}

export class AddressJobCheck implements Check {
  readonly #context: CheckContext;
  #zone = "";
  #nextSetUpMs: number | undefined;

  constructor(context: CheckContext) {
    this.#context = context;
  }

  tick(): void {
    const { cluster, nowMs, workers } = this.#context;
    if (this.#nextSetUpMs === undefined) workers.forEach((worker) => this.#watch(worker));
    else if (nowMs < this.#nextSetUpMs) return;
    this.#nextSetUpMs = nowMs + SET_UP_PERIOD_MS;
    cluster.consensus.update(setUp).catch((error: unknown) => {
      if (!(error instanceof ClusterError) || error.code === "invalid-argument")
        cluster.failures.push(error);
    });
  }

  deviations(): string[] {
    const { view } = this.#context;
    if (view.service(JOB) === undefined) return ["there is no address job"];
    const routers = view.tasksOfService(ROUTER).filter((task) => this.#context.runs(task));
    const nodeIds = routers.map(({ nodeId }) => nodeId!).toSorted();
    const expected = nodeIds.map(addressOf).join(" ");
    const canRun = view.nodes().some(({ id }) => this.#context.isActive(id));
    return !canRun || expected === this.#zone
      ? []
      : [`the zone has "${this.#zone}", not "${expected}"`];
  }

  #watch(worker: SimWorker): void {
    const { engine } = worker;
    const { behaviourOf, onStarted } = engine;
    const programs = new Map<TaskId, () => void>();
    engine.behaviourOf = (run) => {
      const { taskId, template } = run;
      if (template.serviceId !== JOB) return behaviourOf(run);
      const random = seededRandom(taskId);
      const writesMs = random.below(pick(random, [500, 500, 4_000, 15_000, 30_000]));
      const exitCode = pick(random, [0, 0, 0, 0, 1]);
      const [, addresses = ""] =
        /SKEP_ROUTER_IPV4=([^,]*)/.exec(String(template.template.ContainerSpec?.Env)) ?? [];
      programs.set(taskId, () => {
        this.#checkStart(taskId, addresses);
        this.#context.cluster.clock.after(writesMs, () => {
          if (exitCode === 0 && engine.actualState(taskId).kind === "running")
            this.#zone = addresses;
        });
      });
      return { ...behaviourOf(run), endsAfterMs: writesMs + 500, exitCode };
    };
    engine.onStarted = (taskId) => {
      onStarted(taskId);
      programs.get(taskId)?.();
    };
  }

  #checkStart(taskId: TaskId, addresses: string): void {
    const context = this.#context;
    if (addresses === "") context.reportViolation("an address job has addresses", taskId);
    const started = context.tasks.get(taskId)!;
    for (const { createdMs, task } of context.tasks.values()) {
      if (task.serviceId !== JOB || createdMs >= started.createdMs || !context.runs(task)) continue;
      if (context.healthyForMs(task.nodeId!) > context.nowMs - createdMs)
        context.reportViolation(
          "runs of an address job do not overlap",
          `${task.id} and ${taskId}`,
        );
    }
  }
}

function setUp(tx: Transaction): void {
  for (const { id: nodeId, spec } of tx.view.nodes()) {
    if (spec.Labels?.[PUBLIC_ADDRESS_LABEL] !== undefined) continue;
    const Labels = { ...spec.Labels, [PUBLIC_ADDRESS_LABEL]: addressOf(nodeId) };
    tx.apply({ kind: "update-node", nodeId, spec: { ...spec, Labels } });
  }
  for (const [id, spec] of SPECS)
    if (tx.view.service(id) === undefined)
      tx.apply(planServiceCreate(tx.view, id, splitSpec(completeServiceSpec(spec)), tx));
}

/** @param nodeId such as `m1` or `w2` */
function addressOf(nodeId: string): string {
  return `${nodeId.startsWith("m") ? "192.0.2" : "203.0.113"}.${nodeId.slice(1)}`;
}
