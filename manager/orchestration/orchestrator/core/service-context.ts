/**
 * The input of a plan for one service: the store view, the service, the time, and the times that
 * this leader has observed. Templates are parsed once per revision, not once per task.
 */
import { NS_PER_MS } from "../../../../shared/core/time.js";
import type { Platform } from "../../../../shared/docker-api/platform.js";
import type { UpdateConfig } from "../../../../shared/docker-api/service-spec.js";
import type { RestartPolicy, TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { outlastsDrain } from "../../../../shared/model/backup.js";
import { isCanary, stableRevision } from "../../../../shared/model/canary.js";
import {
  type Constraint,
  matchesNode,
  parseConstraints,
} from "../../../../shared/model/constraint.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { drainDeadlineMs, type Node } from "../../../../shared/model/node.js";
import { matchesPlatform, platformsOf } from "../../../../shared/model/platform.js";
import { primaryOf } from "../../../../shared/model/primary.js";
import { requestsLimitMs } from "../../../../shared/model/request-drain.js";
import { compareRevisions, type RevisionDifference } from "../../../../shared/model/revision.js";
import { isRouted } from "../../../../shared/model/route.js";
import { isGlobal, keepsRunning, type Service } from "../../../../shared/model/service.js";
import { SUCCESSOR_FORMAT } from "../../../../shared/model/successor.js";
import { isPlaced, type Task } from "../../../../shared/model/task.js";
import { localVolumes } from "../../../../shared/model/volumes/local-volumes.js";
import {
  mayLeaveDirectories,
  mayStayOnNode,
  startsTooEarly,
  staysOnNode,
  usesWrongCopy,
} from "../../../scheduling/volumes/core/volume-node.js";
import { holdsOfTasks } from "../../../scheduling/volumes/core/volume-stops.js";
import { awaitsSwitch } from "../../../scheduling/volumes/core/volume-switches.js";
import { isReadableByManagers } from "../../../store/core/manager-formats.js";
import type { StoreView } from "../../../store/core/view.js";
import type { Goal } from "./action.js";
import { Availability } from "./availability.js";
import { type NodeEligibility, nodeEligibility, waitsForNetwork } from "./node-eligibility.js";
import { backOffSettings } from "./orchestration-settings.js";
import {
  decideRestart,
  neverRestarts,
  type RestartBackOff,
  type RestartDecision,
} from "./restart.js";
import { hasRunOnce } from "./runs-once.js";
import { type Slot, slotKey } from "./slot.js";

/** Time of the plan on both clocks. */
export interface PlanTime {
  /** Monotonic clock. */
  readonly nowMs: number;
  /** Wall clock of the command, for comparison with stored timestamps: restarts, deadlines. */
  readonly atMs: number;
}

interface RevisionFacts {
  readonly policy: RestartPolicy;
  readonly constraints: readonly Constraint[];
  readonly platforms: readonly Platform[];
  readonly stopGraceMs: number;
  readonly hasVolumes: boolean;
}

export class ServiceContext {
  readonly view: StoreView;
  readonly service: Service;
  readonly time: PlanTime;
  readonly #readySince: ReadonlyMap<TaskId, number>;
  readonly #revisions = new Map<number, RevisionFacts>();
  /** The difference of each revision from the current one. */
  readonly #differences = new Map<number, RevisionDifference>();
  readonly #isJob: boolean;
  readonly #mayLeaveDirectories: boolean;
  #availability: Availability | undefined;
  #primary: { readonly task: Task | undefined } | undefined;
  #preparesSuccessors: boolean | undefined;
  #backOff: RestartBackOff | undefined;
  #holds: ReadonlyMap<TaskId, string> | undefined;

  /** @param readySince when this leader first saw a task waiting with desired state `ready` */
  constructor(
    view: StoreView,
    service: Service,
    time: PlanTime,
    readySince: ReadonlyMap<TaskId, number>,
  ) {
    this.view = view;
    this.service = service;
    this.time = time;
    this.#readySince = readySince;
    this.#isJob = !keepsRunning(service);
    this.#mayLeaveDirectories = mayLeaveDirectories(view, service);
  }

  /**
   * Whether the task matches the service's current template, whatever its revision number; for a
   * job, whether it belongs to the current run. If only the placement has changed, a task is
   * current as long as its node is still eligible. (As in Docker, preferences and replicas per node
   * only affect new tasks.)
   */
  isCurrent(task: Task): boolean {
    if (task.revision === this.service.revision) return true;
    if (this.#isJob) return false;
    // An unfinished earlier update may have left stable tasks with the canaries' template.
    if (isCanary(this.service, this.service) && !isCanary(this.service, task)) return false;
    const difference = this.#differenceOf(task.revision);
    if (difference !== "placement") return difference === "none";
    // A waiting task may be bound to a node that its own revision excludes.
    const node = task.nodeId && isPlaced(task) ? this.view.node(task.nodeId) : undefined;
    if (node === undefined || !this.acceptsNode(node)) return false;
    return matchesPlatform(node, this.#factsOf(this.service.revision).platforms);
  }

  /**
   * The revision of the task's successor. It is the task's own, because only the updater rolls out
   * a new template. A task that is current except for its placement gets the service's revision:
   * with its own, the successor could land on a node that the current constraints exclude.
   */
  revisionAfter(task: Task): number {
    const isMoved = this.isCurrent(task) && this.#differenceOf(task.revision) === "placement";
    return isMoved ? this.service.revision : task.revision;
  }

  /** The context of the stable tasks while an update holds at canaries; otherwise undefined. */
  stable(): ServiceContext | undefined {
    const { service, time, view } = this;
    const revision = stableRevision(service);
    if (revision === undefined) return undefined;
    return new ServiceContext(view, { ...service, revision }, time, this.#readySince);
  }

  /**
   * The context of a run of a scheduled job: a job of this revision, whatever the service's mode.
   */
  ofRun(revision: number): ServiceContext {
    const { service, time, view } = this;
    const { UpdateConfig: _ofServices, ...rest } = service.frame;
    const frame = { ...rest, Mode: isGlobal(service) ? { GlobalJob: {} } : { ReplicatedJob: {} } };
    return new ServiceContext(view, { ...service, frame, revision }, time, this.#readySince);
  }

  /** The desired state of the service's tasks. */
  get goal(): Goal {
    return this.#isJob ? "complete" : "running";
  }

  /** Whether the task belongs to a job and has completed. */
  isCompleted(task: Task): boolean {
    return this.#isJob && task.status.state === "complete";
  }

  /**
   * Decides what follows a task that has ended by itself.
   * @param atMs wall clock of the decision
   */
  decideRestart(task: Task, atMs: number): RestartDecision {
    return this.isCompleted(task) || hasRunOnce(this.view, task)
      ? { kind: "finish" }
      : decideRestart(task, this.policyOf(task), atMs, this.backOff);
  }

  /** The cluster's back-off, added to the delay of the service's restart policy. */
  get backOff(): RestartBackOff {
    return (this.#backOff ??= backOffSettings(this.view));
  }

  /** The service's availability before the plan, or undefined if it has no minimum. */
  get availability(): Availability | undefined {
    return (this.#availability ??= Availability.of(this.view, this.service));
  }

  /** Whether all managers let a task serve until its stop-first successor is prepared. */
  get preparesSuccessors(): boolean {
    return (this.#preparesSuccessors ??= isReadableByManagers(this.view, SUCCESSOR_FORMAT));
  }

  hasPrimary({ active }: Slot): boolean {
    return active.some(({ id, status }) => status.role !== undefined && id === this.#primaryId());
  }

  policyOf(task: Task): RestartPolicy {
    return this.#factsOf(task.revision).policy;
  }

  /** Whether the node satisfies the service's current constraints. */
  acceptsNode(node: Node): boolean {
    return matchesNode(this.#factsOf(this.service.revision).constraints, node);
  }

  eligibilityOf(task: Task): NodeEligibility {
    const node = task.nodeId === undefined ? undefined : this.view.node(task.nodeId);
    const { constraints, hasVolumes } = this.#factsOf(task.revision);
    const eligibility = nodeEligibility(task, node, constraints);
    const mayBeMisplaced = hasVolumes || this.#mayLeaveDirectories;
    if (eligibility === "eligible" && mayBeMisplaced && usesWrongCopy(this.view, task))
      return "leaving";
    if (startsTooEarly(this.view, task)) return eligibility === "lost" ? "lost" : "leaving";
    if (eligibility === "eligible" && waitsForNetwork(task, node) && this.#canStartElsewhere(task))
      return "leaving";
    if (eligibility === "leaving" && outlastsDrain(this.service.frame)) return "eligible";
    if (eligibility === "leaving" && this.awaitsSwitch(task)) return "eligible";
    // No other node has its volumes, and its container may well be alive.
    return eligibility === "lost" && staysOnNode(this.view, task) ? "eligible" : eligibility;
  }

  /** Whether the task's node is drained, and the task runs there until a move takes its volumes to their standby. */
  awaitsSwitch(task: Task): boolean {
    if (!this.#factsOf(task.revision).hasVolumes) return false;
    return awaitsSwitch(this.view, task, this.time.atMs) && !usesWrongCopy(this.view, task);
  }

  /** The id of the hold, if an operation has stopped the task's volumes. */
  holdOf({ id }: Task): string | undefined {
    return (this.#holds ??= holdsOfTasks(this.view, this.service.id)).get(id);
  }

  /** Leaves out slots that wait for their volumes, because the node that has them is down. */
  withoutAbsent(slots: readonly Slot[]): readonly Slot[] {
    const { revision } = this.service;
    // Fast path: most services have no volumes, and some have 100,000 slots.
    if (!mayStayOnNode(this.view, this.service, revision)) return slots;
    const isAbsent = (task: Task): boolean => {
      const node = task.nodeId === undefined ? undefined : this.view.node(task.nodeId);
      return node?.status.state === "down" && staysOnNode(this.view, task, revision);
    };
    return slots.filter(({ active }) => !active.some(isAbsent));
  }

  /**
   * Remaining time until the drain deadline of the task's node (ms); undefined without a deadline.
   */
  drainDeadlineInMs(task: Task): number | undefined {
    const node = task.nodeId === undefined ? undefined : this.view.node(task.nodeId);
    const deadlineMs = node === undefined ? undefined : drainDeadlineMs(node);
    return deadlineMs === undefined ? undefined : deadlineMs - this.time.atMs;
  }

  /**
   * How long the task may take to stop. For a routed task, that includes the wait for its requests.
   */
  stopGraceMs(task: Task): number {
    const { stopGraceMs } = this.#factsOf(task.revision);
    if (!isRouted(this.service.frame)) return stopGraceMs;
    return (
      stopGraceMs + requestsLimitMs(this.view.revision(task.serviceId, task.revision)?.template)
    );
  }

  /** How long this leader has seen the task wait (ms). */
  waitedMs(task: Task): number {
    return this.time.nowMs - (this.#readySince.get(task.id) ?? this.time.nowMs);
  }

  /**
   * Time since the task was created (ms). After a change of leader only the wall clock has this; if
   * it was set back, the wait restarts and is no longer than a full one.
   */
  ageMs(task: Task): number {
    return Math.max(this.waitedMs(task), this.time.atMs - task.createdAtMs);
  }

  updateConfig(): UpdateConfig {
    return this.service.frame.UpdateConfig ?? {};
  }

  /** The primary is looked up once, and only for a service whose tasks report a role. */
  #primaryId(): TaskId | undefined {
    this.#primary ??= { task: primaryOf(this.view, this.service.id) };
    return this.#primary.task?.id;
  }

  /** Whether the task would get a successor that has the same data on another node. */
  #canStartElsewhere(task: Task): boolean {
    if (typeof slotKey(task) !== "number" || neverRestarts(this.policyOf(task))) return false;
    return task.inheritedVolumes === undefined && !staysOnNode(this.view, task);
  }

  #differenceOf(number: number): RevisionDifference {
    const { id, revision } = this.service;
    const difference =
      this.#differences.get(number) ??
      compareRevisions(this.view.revision(id, number), this.view.revision(id, revision));
    this.#differences.set(number, difference);
    return difference;
  }

  #factsOf(number: number): RevisionFacts {
    const known = this.#revisions.get(number);
    if (known !== undefined) return known;
    const revision = this.view.revision(this.service.id, number);
    const facts = factsOf(revision?.template ?? {});
    this.#revisions.set(number, facts);
    return facts;
  }
}

function factsOf(template: TaskSpec): RevisionFacts {
  return {
    policy: template.RestartPolicy ?? {},
    constraints: parseConstraints(template.Placement?.Constraints ?? []),
    platforms: platformsOf(template),
    hasVolumes: localVolumes(template).length > 0,
    stopGraceMs: (template.ContainerSpec?.StopGracePeriod ?? 0) / NS_PER_MS,
  };
}
