/** Describes a service whose tasks crash, are missing, or are not ready. */
import { HOUR_MS, MINUTE_MS, SECOND_MS } from "../../../../../shared/core/time.js";
import type { Severity } from "../../../../../shared/docker-api/problem.js";
import type { Release } from "../../../../../shared/docker-api/release.js";
import {
  isDown,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../../shared/model/node.js";
import { hasWorked, PROGRESS_TIMEOUT_MS } from "../../../../../shared/model/release.js";
import { isRouted } from "../../../../../shared/model/route.js";
import { isRouter } from "../../../../../shared/model/router.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { isReady, type Task } from "../../../../../shared/model/task.js";
import { shouldRun } from "../../../../../shared/model/task-state.js";
import { runningWatch } from "../../../../leader/operations/core/read-watches.js";
import { taskName } from "../../../../orchestration/explain/core/task-name.js";
import { countTasks } from "../../../../orchestration/orchestrator/core/count-tasks.js";
import { slotKey, tasksOfSlot } from "../../../../orchestration/orchestrator/core/slot.js";
import {
  isRollback,
  isUpdateInProgress,
} from "../../../../orchestration/orchestrator/core/updater/update-settings.js";
import {
  adviseRelocation,
  describeTie,
} from "../../../../scheduling/volumes/core/directories/host-ties.js";
import { tieOfSlot } from "../../../../scheduling/volumes/core/volume-node.js";
import { whyTaskStaysOnDownNode } from "../../../../scheduling/volumes/core/volume-reasons.js";
import { isOnDownNode } from "../../../../store/core/task-counts.js";
import type { StoreView } from "../../../../store/core/view.js";
import { findRecord } from "../../../../store/records/core/read-records.js";
import { releasesOf } from "../../../../store/records/core/read-releases.js";
import { DAMPING_MS } from "../damping.js";
import { type CoreFinding, findingKey } from "../finding.js";
import {
  dependencyCauses,
  hostCauses,
  type ServiceRuleInput,
  serviceSubject,
  suspectNodes,
  volumeCauses,
} from "./service-causes.js";
import type { SlotFault } from "./slot-faults.js";

const OPENS_AFTER_MS: Readonly<Record<SlotFault["kind"], number>> = {
  // The restarts that make a loop have already taken some time.
  crashing: 25 * SECOND_MS,
  "not-restarted": DAMPING_MS,
  "not-ready": DAMPING_MS,
  "on-down-node": DAMPING_MS,
  "not-placed": DAMPING_MS,
  // The pull of an image and the start of an application get as long as in a deployment.
  starting: PROGRESS_TIMEOUT_MS,
  "stopped-for-volume": HOUR_MS,
};
/**
 * A service that no user has just changed may be without a ready task for this long while one
 * starts.
 */
const OUTAGE_START_MS = 3 * MINUTE_MS;
/** How long a task may wait for a host that a user has just drained or paused, by severity. */
const MAINTENANCE_MS = { critical: 15 * MINUTE_MS, warning: HOUR_MS };
/**
 * The watch of a release undoes a crash loop sooner, and the undone release is then the problem.
 */
const WATCHED_MS = 40 * SECOND_MS;

/** @param faults the faults of the service's slots, the most urgent first */
export function describeFailingTasks(
  input: ServiceRuleInput,
  service: Service,
  faults: readonly SlotFault[],
): CoreFinding | undefined {
  const { nowMs, view } = input;
  const [fault] = faults;
  if (fault === undefined) return undefined;
  const name = serviceName(service.frame);
  const { DesiredTasks: desired, RunningTasks: running } = countTasks(view, service);
  const ready = running - countStopping(view, service, faults);
  const working = ready - faults.filter(({ isBetweenCrashes }) => isBetweenCrashes === true).length;
  const severity = working > 0 ? "warning" : "critical";
  const nodes = suspectNodes(input, fault.task);
  const waitsForNode = fault.kind === "not-placed" || fault.kind === "on-down-node";
  const inactive = waitsForNode ? nodes.filter((node) => nodeAvailability(node) !== "active") : [];
  // Some clusters keep their managers drained, which is no maintenance.
  const maintained = inactive.find((node) => nowMs - node.updatedAtMs < MAINTENANCE_MS.warning);
  const awaited = maintained ?? inactive[0];
  // No deployment or update ends an outage that a lost host causes.
  const isDownWithHost = severity === "critical" && waitsForNode && nodes.some(isDown);
  const remedy = remedyOf(view, service, fault);
  const hasRun = ["crashing", "not-restarted", "not-ready"].includes(fault.kind);
  const summary =
    fault.kind === "crashing"
      ? "keeps crashing"
      : `has ${ready} of ${Math.max(desired, ready + faults.length)} replicas ready`;
  return {
    kind: fault.kind === "crashing" ? "service.crashing" : "service.replicas",
    ...serviceSubject(service),
    severity,
    cause: `Service ${name} ${summary}: ${describeFault(view, fault)}`,
    remedy: awaited === undefined ? remedy : `${remedy} ${adviseActivation(input, awaited)}`,
    opensAfterMs: Math.max(
      maintained === undefined ? waitingTimeMs(service, fault, severity) : MAINTENANCE_MS[severity],
      isDownWithHost ? 0 : changeGraceMs(view, service),
    ),
    causedBy: [
      ...hostCauses(input, nodes),
      ...(fault.kind === "not-placed" ? volumeCauses(view, fault.task) : []),
      ...(hasRun ? [findingKey("node.memory", name), ...dependencyCauses(view, service)] : []),
    ],
    ...(hasRun && { failedTaskId: fault.task.id }),
  };
}

/** The tasks of the faulty slots that still run, but get no connections any more. */
function countStopping(view: StoreView, service: Service, faults: readonly SlotFault[]): number {
  return faults
    .flatMap(({ task }) => tasksOfSlot(view, service.id, slotKey(task)))
    .filter((task) => !shouldRun(task.desired) && isReady(task) && !isOnDownNode(view, task))
    .length;
}

function waitingTimeMs(service: Service, { kind, task }: SlotFault, severity: Severity): number {
  const isReplacement = task.createdAtMs - service.updatedAtMs > MINUTE_MS;
  const isOutage = kind === "starting" && isReplacement && severity === "critical";
  return isOutage ? OUTAGE_START_MS : OPENS_AFTER_MS[kind];
}

/**
 * How long a finding waits while the service is being changed, because a deployment or an update
 * reports its own failure, and may undo it. Returns 0 if no change is under way.
 */
export function changeGraceMs(view: StoreView, { frame, update, updatedAtMs }: Service): number {
  if (isUpdateInProgress(update) && update.canaryFrom === undefined) return PROGRESS_TIMEOUT_MS;
  const stack = frame.Labels?.[STACK_LABEL];
  if (stack === undefined) return 0;
  const deployment = findRecord(view, "deployment", stack);
  const isUndoing = deployment?.facts.release.UndoOf !== undefined;
  if (isUndoing || updatedAtMs >= (deployment?.createdAtMs ?? Infinity)) return PROGRESS_TIMEOUT_MS;
  return runningWatch(view, stack) === undefined ? 0 : WATCHED_MS;
}

export function describeFault(view: StoreView, { kind, task }: SlotFault): string {
  const name = taskName(view, task);
  const node = task.nodeId && view.node(task.nodeId);
  const placed = node === undefined ? name : `${name} on ${nodeHostname(node)}`;
  const because = task.status.error === undefined ? "" : `: ${task.status.error}`;
  switch (kind) {
    case "crashing":
      return `${placed} ${describeEnd(task)}${because}`;
    case "not-restarted":
      return `${placed} ${describeEnd(task)}, and its restart policy allows no further attempt${because}`;
    case "not-ready":
      return `${placed} is ${task.status.error ?? "not ready"}`;
    case "on-down-node":
      return `${name} waits: ${whyTaskStaysOnDownNode(view, task) ?? "its host is down"}`;
    case "not-placed":
      return `${name} cannot be placed${because}`;
    case "starting":
      return `${placed} is still starting${because}`;
    case "stopped-for-volume":
      return `${name} is stopped for an operation on its volume`;
  }
}

function describeEnd({ status }: Task): string {
  if (status.state === "complete") return "exited with status 0";
  return status.state === "rejected" ? "could not start" : "failed";
}

function remedyOf(view: StoreView, service: Service, { kind, task }: SlotFault): string {
  const name = serviceName(service.frame);
  const explain = `\`skep service explain ${name}\``;
  if (kind === "stopped-for-volume") return "`skep operation ls` shows how far that operation is.";
  const isWaiting = kind === "not-placed" || kind === "on-down-node";
  const tie = isWaiting
    ? tieOfSlot(view, { service, slot: slotKey(task) }, task.revision)
    : undefined;
  if (tie !== undefined)
    return `The task starts only on ${tie.hostname}, which has its ${describeTie(tie)}; ${adviseRelocation(view, tie)}.`;
  if (kind === "not-placed")
    return `${explain} says what each host lacks. Give a host that, add a host, or let the service ask for less. The task then starts by itself.`;
  if (kind === "on-down-node" || kind === "starting")
    return `${explain} says what the task waits for.`;
  const inspectCommand =
    task.status.state === "rejected" ? explain : `\`skep service logs --tail 50 ${name}\``;
  if (isRouter(service.frame)) return `Find the cause with ${inspectCommand}.`;
  if (kind === "not-restarted")
    return `Find the cause with ${inspectCommand}, and start the service again with \`skep service update --force ${name}\`.`;
  const repair = adviseRepair(view, service, inspectCommand);
  const hasExited = view
    .tasksOfService(service.id)
    .some(({ revision, status }) => revision === task.revision && status.state === "complete");
  return kind === "crashing" && hasExited && !isRouted(service.frame)
    ? `${repair} If it should run only once, give it \`restart: "no"\`.`
    : repair;
}

/** @param inspectCommand the command that shows the cause, between backticks */
export function adviseRepair(view: StoreView, service: Service, inspectCommand: string): string {
  if (!hasFormerVersion(view, service))
    return `Find the cause with ${inspectCommand}, and deploy a fix.`;
  return `Find the cause with ${inspectCommand}. If it is the last update, run \`${rollbackCommand(view, service)}\`.`;
}

/** A release may have changed several services that belong together, so it is taken back as a whole. */
export function rollbackCommand(view: StoreView, { frame, revision }: Service): string {
  const name = serviceName(frame);
  const releases = releasesOf(view, frame.Labels?.[STACK_LABEL] ?? "");
  const revisionIn = (release: Release | undefined): number | undefined =>
    release?.Services.find(({ Name }) => Name === name)?.Revision;
  const target = releases.findLast(
    (release) => hasWorked(release) && (revisionIn(release) ?? revision) !== revision,
  );
  const isDeployed = revisionIn(releases.at(-1)) === revision;
  return isDeployed && target !== undefined
    ? `skep rollback -p ${target.Stack} ${target.Number}`
    : `skep service rollback ${name}`;
}

/**
 * After a rollback of the service or of its stack, the previous spec is the one that was rejected.
 */
export function hasFormerVersion(
  view: StoreView,
  { frame, previous, revision, update }: Service,
): boolean {
  if (previous === undefined || previous.revision === revision || isRollback(update)) return false;
  return releasesOf(view, frame.Labels?.[STACK_LABEL] ?? "").at(-1)?.RollbackOf === undefined;
}

function adviseActivation({ argumentOf }: ServiceRuleInput, node: Node): string {
  const command = `\`skep node update --availability active ${argumentOf(node)}\``;
  return `If ${nodeHostname(node)} should take tasks again, run ${command}.`;
}
