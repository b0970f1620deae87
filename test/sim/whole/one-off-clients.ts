/**
 * Clients of `skep run`, some of which die or detach. It checks that a command starts at most once and only on
 * request, that its exit status is true, and that its task stays while its lease lasts.
 */
import {
  planServiceCreate,
  splitSpec,
} from "../../../manager/api/services/core/service-changes.js";
import { oneOffSpec } from "../../../manager/features/one-off/core/one-off-spec.js";
import { showOneOff } from "../../../manager/features/one-off/core/show-one-off.js";
import { epochOf } from "../../../manager/store/core/epoch.js";
import { findRecord } from "../../../manager/store/records/core/read-records.js";
import { createRecord, updateRecord } from "../../../manager/store/records/write-records.js";
import type { Transaction } from "../../../manager/store/store-access.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import { ClusterError } from "../../../shared/errors/cluster-error.js";
import { newId, type ServiceId, type TaskId } from "../../../shared/model/ids.js";
import { ONE_OFF_LEASE } from "../../../shared/model/lease.js";
import { type Random, seededRandom } from "../../../shared/ports/random.js";
import type { OneOffFacts } from "../../../shared/records/one-off.js";
import { pick } from "../pick.js";
import type { Check, CheckContext } from "./check-context.js";
import type { Plan } from "./plan.js";

export const FIRST_ONE_OFF_SEED = 700_000;

const CLIENTS = 5;
const POLL_MS = 500;
const RENEWAL_MS = 10_000;

export function oneOffClients(context: CheckContext, { seed, untilMs }: Plan): Check[] {
  if (seed < FIRST_ONE_OFF_SEED) return [];
  return Array.from(
    { length: CLIENTS },
    (_, i) => new OneOffClient(context, seededRandom(`whole ${seed}/one-off ${i}`), untilMs),
  );
}

class OneOffClient implements Check {
  readonly #context: CheckContext;
  readonly #id: ServiceId;
  readonly #image: string;
  readonly #kind: "stays" | "dies" | "detaches";
  /** When it dies, or removes its task. */
  readonly #endMs: number;
  #nextMs: number;
  /** The last committed ones. */
  #facts: OneOffFacts | undefined;
  #renewedMs = 0;
  #starts = 0;
  #isRemoved = false;

  constructor(context: CheckContext, random: Random, untilMs: number) {
    this.#context = context;
    this.#id = newId<ServiceId>(random);
    this.#image = pick(random, ["once", "crash", "plain", "slow", "stubborn", "missing"]);
    this.#kind = pick(random, ["stays", "dies", "detaches"] as const);
    this.#nextMs = context.nowMs + random.below(untilMs);
    this.#endMs =
      this.#nextMs + random.below(pick(random, [5_000, 1.5 * ONE_OFF_LEASE.durationMs]));
    for (const { engine } of context.workers) {
      const { onStarted } = engine;
      engine.onStarted = (taskId) => {
        onStarted(taskId);
        if (context.tasks.get(taskId)?.task.serviceId === this.#id) this.#checkStart();
      };
    }
  }

  tick(): void {
    const { cluster, nowMs, view } = this.#context;
    if (nowMs < this.#nextMs) return;
    if (nowMs >= this.#endMs && (this.#kind === "dies" || !view.service(this.#id))) return;
    this.#nextMs = nowMs + POLL_MS;
    cluster.consensus
      .update((tx) => this.#step(tx))
      .catch((error: unknown) => {
        const isBug = !(error instanceof ClusterError) || error.code === "invalid-argument";
        if (isBug) cluster.failures.push(error);
      });
  }

  committed(): void {
    const { nowMs, view } = this.#context;
    const [record, service] = [findRecord(view, "one-off", this.#id), view.service(this.#id)];
    if (record !== undefined && service !== undefined) {
      if (record.facts.renewals !== this.#facts?.renewals) this.#renewedMs = nowMs;
      this.#facts = record.facts;
      const { ExitCode, TaskID } = showOneOff(view, service, record.facts);
      if (ExitCode !== undefined) this.#checkExit(TaskID as TaskId, ExitCode);
    } else if (this.#facts !== undefined && !this.#isRemoved) {
      this.#isRemoved = true;
      if (this.#facts.started === "detached" || nowMs - this.#renewedMs < ONE_OFF_LEASE.durationMs)
        this.#violate("stays while its lease lasts");
    }
  }

  #step(tx: Transaction): void {
    const { nowMs } = this.#context;
    const [record, service] = [findRecord(tx.view, "one-off", this.#id), tx.view.service(this.#id)];
    if (record === undefined || service === undefined) {
      if (this.#facts === undefined && !this.#isRemoved) this.#create(tx);
    } else if (nowMs >= this.#endMs) {
      this.#isRemoved = true;
      tx.apply({ kind: "remove-service", serviceId: this.#id });
    } else if (record.facts.started !== "detached") {
      if (nowMs - this.#renewedMs >= RENEWAL_MS)
        updateRecord(tx, record, { renewals: record.facts.renewals + 1 });
      if (showOneOff(tx.view, service, record.facts).State === "ready")
        updateRecord(tx, record, { started: this.#kind === "detaches" ? "detached" : "attached" });
    }
  }

  #create(tx: Transaction): void {
    const { atMs, view } = tx;
    const ContainerSpec = { Image: this.#image, StopGracePeriod: 5e9 };
    const request = { Service: "tool", TaskTemplate: { ContainerSpec } };
    const spec = completeServiceSpec(oneOffSpec(view, this.#id, request, undefined));
    tx.apply(planServiceCreate(view, this.#id, splitSpec(spec), { atMs }));
    const facts = { epoch: epochOf(view), slot: "tool.1", renewals: 0 };
    createRecord(tx, { kind: "one-off", key: this.#id, facts });
  }

  #checkStart(): void {
    if (this.#facts?.started === undefined) this.#violate("starts only on request");
    if (++this.#starts > 1) this.#violate("starts at most once");
  }

  #checkExit(taskId: TaskId, exitCode: number): void {
    const worker = this.#context.worker(this.#context.view.task(taskId)?.nodeId);
    const actual = worker?.engine.actualState(taskId);
    const isOther = actual?.kind === "exited" && actual.exitCode !== exitCode;
    if (this.#starts === 0 || actual?.kind === "running" || isOther)
      this.#violate("has the exit status of its command");
  }

  #violate(property: string): void {
    this.#context.reportViolation(`a one-off task ${property}`, this.#id);
  }
}
