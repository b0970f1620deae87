/**
 * Compose runs a service without `restart` once, whereas a cluster must bring a server back. A file does not
 * say which of the two it is, so its deployment shows it: a task that ends with 0 meanwhile has run once, and
 * a task that outlasts it is a server. The deployment creates the record, and this planner decides the rest.
 */
import { NS_PER_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import type { ServiceId } from "../../../../shared/model/ids.js";
import { hasPrimaryCheck } from "../../../../shared/model/primary.js";
import { hasReadinessSettings } from "../../../../shared/model/readiness.js";
import { isRouted } from "../../../../shared/model/route.js";
import type { Service } from "../../../../shared/model/service.js";
import { formatHash, stableHash } from "../../../../shared/model/stable-hash.js";
import { STACK_LABEL } from "../../../../shared/model/stack.js";
import { isReady, type Task } from "../../../../shared/model/task.js";
import type { RunsOnceFacts } from "../../../../shared/records/runs-once.js";
import type { Change } from "../../../store/core/change.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord, listRecords } from "../../../store/records/core/read-records.js";
import type { Action } from "./action.js";
import { groupBySlot, type Slot } from "./slot.js";

const KIND = "runs-once";
/** The planner gets no event for a task that becomes ready. */
const POLL_MS = SECOND_MS;
const DEFAULT_MONITOR_MS = 5 * SECOND_MS;

interface RunsOncePlan {
  readonly actions: readonly Action[];
  readonly wakeInMs?: number;
}

const NO_CHANGE: RunsOncePlan = { actions: [] };
const FORGET: RunsOncePlan = { actions: [{ kind: "observe-runs-once" }] };

/** Whether nothing in the spec shows that the service is a server, or says what follows its end. */
export function couldRunOnce(frame: ServiceFrame, template: TaskSpec): boolean {
  const { Condition = "any" } = template.RestartPolicy ?? {};
  const isReached = isRouted(frame) || (frame.EndpointSpec?.Ports ?? []).length > 0;
  const isChecked = hasReadinessSettings(template) || hasPrimaryCheck(template);
  const { Replicated } = frame.Mode ?? {};
  const isSingle = Replicated !== undefined && (Replicated.Replicas ?? 1) <= 1;
  return isSingle && Condition === "any" && !isReached && !isChecked;
}

/** Whether the service has run once, or has not shown yet that it is a server. */
export function mayRunOnce(view: StoreView, id: ServiceId): boolean {
  const facts = findRecord(view, KIND, id)?.facts;
  return facts !== undefined && facts.outlastedMs === undefined;
}

/** Whether the service counts as a server only because a task has outlasted its deployment. It may be a slow job. */
export function isPresumedServer(view: StoreView, id: ServiceId): boolean {
  return findRecord(view, KIND, id)?.facts.outlastedMs !== undefined;
}

/** Whether the task has ended with 0, and is not restarted for that reason. */
export function hasRunOnce(view: StoreView, { id, ranAtMs, serviceId, status }: Task): boolean {
  // Many servers exit with 0 when their host shuts down.
  if (status.state !== "complete" || status.endedUnobserved === true) return false;
  const facts = findRecord(view, KIND, serviceId)?.facts;
  if (facts?.outlastedMs === undefined) return facts !== undefined;
  // The task may have ended in time, and an election or a partition has delayed its report.
  const limitMs = facts.outlastedMs[id];
  return limitMs !== undefined && status.atMs - (ranAtMs ?? status.atMs) < limitMs;
}

/** Counts the slots that need no task, because they have run once. */
export function countFinishedSlots(view: StoreView, id: ServiceId): number {
  const facts = findRecord(view, KIND, id)?.facts;
  if (facts === undefined || isSettled(facts)) return 0;
  return groupBySlot(view.tasksOfService(id)).filter(isFinished).length;
}

/** The services for which the end of their stack's deployment may bring the verdict. */
export function undecidedServices(view: StoreView): ServiceId[] {
  return listRecords(view, KIND)
    .filter(({ facts }) => facts.outlastedMs === undefined)
    .map(({ key }) => key as ServiceId);
}

export function planRunsOnce(
  view: StoreView,
  id: ServiceId,
  slots: readonly Slot[],
  atMs: number,
): RunsOncePlan {
  const facts = findRecord(view, KIND, id)?.facts;
  if (facts === undefined) return NO_CHANGE;
  const service = view.service(id);
  const template = service && view.revision(id, service.revision)?.template;
  if (!service || !template || !couldRunOnce(service.frame, template)) return FORGET;
  if (isSettled(facts)) return NO_CHANGE;

  const program = programOf(template);
  const hasProgram = ({ revision }: Task): boolean =>
    programOf(view.revision(id, revision)?.template ?? {}) === program;
  const active = slots.flatMap((slot) => slot.active);
  const finished = slots.filter(isFinished).flatMap(({ past }) => past.slice(-1));
  if (active.length === 0 && finished.some(hasProgram))
    return facts.program === program ? NO_CHANGE : store({ program });
  const { outlastedMs } = facts;
  if (outlastedMs !== undefined)
    return active.some((task) => task.id in outlastedMs) ? NO_CHANGE : store({ outlastedMs: {} });
  // A program that has run once may take longer when a restart or a rotation runs it again.
  if (facts.program === program || active.length === 0) return NO_CHANGE;
  return planVerdict(view, service, active.filter(hasProgram), atMs);
}

/** A deployment with `--detach` ends at once, so a task must also have run for the monitor period. */
function planVerdict(
  view: StoreView,
  { frame }: Service,
  tasks: readonly Task[],
  atMs: number,
): RunsOncePlan {
  const monitorMs = (frame.UpdateConfig?.Monitor ?? 0) / NS_PER_MS || DEFAULT_MONITOR_MS;
  const isDeploying =
    findRecord(view, "deployment", frame.Labels?.[STACK_LABEL] ?? "") !== undefined;
  // The last report of an absent host does not show that its task still runs.
  const ages = tasks
    .filter((task) => isReady(task) && isNodeReady(view, task))
    .map(({ id, updatedAtMs }) => [id, atMs - updatedAtMs] as const);
  if (!isDeploying && ages.some(([, ageMs]) => ageMs >= monitorMs))
    return store({ outlastedMs: Object.fromEntries(ages) });
  return { actions: [], wakeInMs: POLL_MS };
}

function isNodeReady(view: StoreView, { nodeId }: Task): boolean {
  return nodeId !== undefined && view.node(nodeId)?.status.state === "ready";
}

/** Whether the service is a server for good, because no late report can change the verdict. */
function isSettled({ outlastedMs }: RunsOnceFacts): boolean {
  return outlastedMs !== undefined && Object.keys(outlastedMs).length === 0;
}

function store(facts: RunsOnceFacts): RunsOncePlan {
  return { actions: [{ kind: "observe-runs-once", facts }] };
}

function isFinished({ active, past }: Slot): boolean {
  return active.length === 0 && past.at(-1)?.status.state === "complete";
}

function programOf({ ContainerSpec = {} }: TaskSpec): string {
  const { Args = [], Command = [], Env = [], Image = "" } = ContainerSpec;
  return formatHash(stableHash([Image, Command, Args, Env]));
}

/** @param facts undefined to remove the record */
export function runsOnceChanges(
  view: StoreView,
  id: ServiceId,
  facts: RunsOnceFacts | undefined,
): Change[] {
  const record = findRecord(view, KIND, id);
  if (record === undefined) return [];
  if (facts === undefined) return [{ kind: "remove-record", recordId: record.id }];
  return [{ kind: "put-record", storedRecord: { ...record, facts, version: view.sequence + 1 } }];
}
