/**
 * The leader's loop that scales services with their load: it measures, plans and writes the number of
 * replicas. The orchestrator then starts and stops the tasks, as after a user's `service scale`.
 */
import { Limiter } from "../../../shared/async/limiter.js";
import {
  type AutoscaleSettings,
  autoscaleSettings,
} from "../../../shared/features/autoscaling/core/settings.js";
import type { LoadCommandResult } from "../../../shared/features/autoscaling/node-load.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import { FULL_HOSTS_KEY, replicaCount } from "../../../shared/model/scaling.js";
import { type Service, serviceName } from "../../../shared/model/service.js";
import { isAutoscaled } from "../../../shared/settings/core/replica-range.js";
import type { KeyedLoop, LoopContext } from "../../leader/loops/loop.js";
import { WorkQueue } from "../../leader/loops/work-queue.js";
import type { OrchestrationFeature } from "../../orchestration/orchestrator/core/orchestration-feature.js";
import type { ChangeOf, StoreEvent } from "../../store/core/change.js";
import type { State } from "../../store/core/state.js";
import { createRecord } from "../../store/records/write-records.js";
import { findRoom } from "./core/find-room.js";
import { meanLoad, measuringPeriodMs, SAMPLES_IN_A_ROW } from "./core/load-window.js";
import { measureLoad, type Measurement, type NodeAnswers, nodesToAsk } from "./core/measurement.js";
import { planScaling, type ScalingMemory, type ScalingPlan } from "./core/plan-scaling.js";
import { followLimit, type LimitStreak, scalingChange } from "./core/scaling-state.js";
import { countSlots, type ServingTask, servingTasks } from "./core/serving-tasks.js";
import { type LoadOf, type ObservedLoad, withPoint } from "./core/show-autoscaling.js";
import type { LoadSource } from "./load-reader.js";

export interface AutoscalerOptions extends LoopContext {
  readonly features: readonly OrchestrationFeature[];
  readonly load: LoadSource;
}

interface MeasuredService {
  /** The service and its serving tasks when the nodes were asked. */
  readonly asked: Service;
  readonly tasks: readonly ServingTask[];
  readonly settings: AutoscaleSettings;
  readonly measurement: Measurement;
}

interface FollowedService {
  /** The version of the service to which the memory applies. */
  version?: number;
  memory: ScalingMemory;
  answers: NodeAnswers;
  /** After each failure, the next task runs the command. */
  commandFailures: number;
  streak?: LimitStreak;
  observed?: ObservedLoad;
}

/** A service waits for its nodes and its command meanwhile, and must not hold up the others. */
const SERVICES_AT_ONCE = 64;

export class Autoscaler implements KeyedLoop<ServiceId> {
  readonly name = "autoscaler";
  readonly concurrency = SERVICES_AT_ONCE;
  readonly queue: WorkQueue<ServiceId>;
  readonly #options: AutoscalerOptions;
  readonly #followed = new Map<ServiceId, FollowedService>();
  /** Each decision sees the write of the one before, so that two services do not count on the same room. */
  readonly #decisions = new Limiter(1);

  constructor(options: AutoscalerOptions) {
    this.#options = options;
    this.queue = new WorkQueue(options.clock);
  }

  readonly loadOf: LoadOf = (serviceId) => this.#followed.get(serviceId)?.observed;

  start(): void {
    for (const service of this.#options.store.committed.services()) this.#consider(service);
  }

  observe(events: readonly StoreEvent[]): void {
    for (const { after, before, type } of events)
      if (type === "service" && after !== undefined && after.version !== before?.version)
        this.#consider(after);
  }

  async pass(serviceId: ServiceId, signal: AbortSignal): Promise<void> {
    const { store } = this.#options;
    const asked = store.committed.service(serviceId);
    const settings = asked && autoscaleSettings(asked.frame);
    if (asked === undefined || settings === undefined) {
      await this.#forget(serviceId);
      return;
    }
    this.queue.enqueueAfter(serviceId, measuringPeriodMs(settings));
    const tasks = servingTasks(store.committed, asked);
    const measurement = await this.#measure(asked, settings, tasks, signal);
    await this.#decisions.run(() => this.#decide({ asked, settings, tasks, measurement }), signal);
  }

  #consider({ frame, id, scaling }: Service): void {
    if (isAutoscaled(frame) || scaling?.limit !== undefined) this.queue.enqueue(id);
  }

  async #decide({ asked, measurement, settings, tasks }: MeasuredService): Promise<void> {
    const { clock, store, features } = this.#options;
    const service = store.committed.service(asked.id);
    if (service?.version !== asked.version) return;
    const followed = this.#follow(service.id);
    // A user's change may bring other targets or another program, or may prepare for a rush.
    if (followed.version !== service.version) followed.memory = {};
    followed.version = service.version;

    const time = { nowMs: clock.nowMs(), atMs: clock.wallMs() };
    const copyState = (): State => store.fork();
    const plan = planScaling({
      service,
      settings,
      // A task that has become ready meanwhile was not measured, and one that has failed carries no load.
      ready: Math.min(countSlots(tasks), countSlots(servingTasks(store.committed, service))),
      measurement,
      memory: followed.memory,
      nowMs: time.nowMs,
      findRoom: (wanted, fullHosts) =>
        findRoom({ copyState, time, features, service, wanted, fullHosts }),
    });
    followed.memory = plan.memory;
    followed.streak = followLimit(followed.streak, plan.limit, time.nowMs);
    followed.observed = observedLoad(followed.observed, plan, measurement, time.atMs);
    const change = scalingChange(service, plan, followed.streak, time.atMs);
    if (change !== undefined) await this.#write(service, change, plan);
  }

  async #measure(
    service: Service,
    settings: AutoscaleSettings,
    tasks: readonly ServingTask[],
    signal: AbortSignal,
  ): Promise<Measurement> {
    if (tasks.length === 0) return { kind: "missing", reason: "no task is ready" };
    const { clock, load, store } = this.#options;
    const followed = this.#follow(service.id);
    const askedMs = clock.nowMs();
    const asking = nodesToAsk(store.committed, service, settings).map(
      async (nodeId) => [nodeId, await load.readNode(nodeId, signal)] as const,
    );
    const [answers, command] = await Promise.all([
      Promise.all(asking),
      settings.cmd && this.#runCommand(followed, settings.cmd, tasks, signal),
    ]);
    const formerAnswers = followed.answers;
    followed.answers = new Map(answers);
    return measureLoad({
      view: store.committed,
      service,
      settings,
      tasks,
      answers: followed.answers,
      formerAnswers,
      command,
      askedMs,
      atMs: clock.wallMs(),
    });
  }

  async #runCommand(
    followed: FollowedService,
    command: readonly string[],
    tasks: readonly ServingTask[],
    signal: AbortSignal,
  ): Promise<LoadCommandResult | undefined> {
    const task = tasks[followed.commandFailures % tasks.length];
    const result = task && (await this.#options.load.runCommand(task, command, signal));
    if (result !== undefined && "Failure" in result) followed.commandFailures++;
    return result;
  }

  /** A user's change that is not committed yet takes precedence over the plan. */
  async #write(
    service: Service,
    change: ChangeOf<"scale-service">,
    { fullHosts, reason }: Pick<ScalingPlan, "fullHosts" | "reason">,
  ): Promise<void> {
    const isWritten = await this.#options.store.update((tx) => {
      if (tx.view.service(service.id)?.version !== service.version) return false;
      tx.apply(change);
      if (fullHosts !== undefined)
        createRecord(tx, {
          kind: "full-hosts",
          key: FULL_HOSTS_KEY,
          facts: { nodeIds: [...fullHosts] },
        });
      return true;
    });
    const from = replicaCount(service.frame);
    if (!isWritten || from === change.replicas) return;
    const details = { service: serviceName(service.frame), from, to: change.replicas, reason };
    this.#options.logger.info(details, "scaled a service");
  }

  #follow(serviceId: ServiceId): FollowedService {
    const known = this.#followed.get(serviceId);
    if (known !== undefined) return known;
    const followed = { memory: {}, answers: new Map(), commandFailures: 0 };
    this.#followed.set(serviceId, followed);
    return followed;
  }

  /** A limit that stayed would become a problem as soon as autoscaling is turned on again. */
  async #forget(serviceId: ServiceId): Promise<void> {
    this.#followed.delete(serviceId);
    const service = this.#options.store.committed.service(serviceId);
    if (service?.scaling?.limit === undefined) return;
    const replicas = replicaCount(service.frame);
    const scaling = { changes: service.scaling.changes };
    await this.#write(
      service,
      { kind: "scale-service", serviceId, replicas, scaling },
      { reason: "" },
    );
  }
}

function observedLoad(
  before: ObservedLoad | undefined,
  { memory, reason, replicas }: ScalingPlan,
  measurement: Measurement,
  AtMs: number,
): ObservedLoad {
  const earlier = memory.window?.samples.slice(-SAMPLES_IN_A_ROW, -1) ?? [];
  const load = measurement.kind === "measured" ? meanLoad([...earlier, measurement]) : undefined;
  const point = { AtMs, Replicas: replicas, ...(load && { Needed: load.tasks }) };
  return {
    readings: load?.readings ?? [],
    reason,
    points: withPoint(before?.points ?? [], point),
  };
}
