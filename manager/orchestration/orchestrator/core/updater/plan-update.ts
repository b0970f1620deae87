/**
 * The rolling update: replaces outdated tasks, `Parallelism` slots at a time. A slot counts as in
 * progress until its new task is healthy and ready, or has ended, and for `Delay` after that. The
 * monitor period does not delay the next slot: a failure within it counts whenever it occurs. All
 * progress is stored in the tasks and on the service, so that a new leader can continue.
 */
import { withoutDefaultOrder } from "../../../../../shared/model/default-order.js";
import type { TaskId } from "../../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../../shared/model/node.js";
import {
  isUpdatePaused,
  isWaitMessage,
  type Service,
  serviceName,
  UPDATE_WAITS,
} from "../../../../../shared/model/service.js";
import { isReady, type Task } from "../../../../../shared/model/task.js";
import { isTerminal } from "../../../../../shared/model/task-state.js";
import { passVolumesOn } from "../../../../scheduling/volumes/core/inherited-volumes.js";
import { outdatedVolumesOfService } from "../../../../scheduling/volumes/core/outdated-volumes.js";
import { aliasConflict } from "../../../../store/core/alias-conflict.js";
import { missingFiles } from "../../../../store/core/missing-files.js";
import { type Action, type NewTask, NO_RESTART_HISTORY } from "../action.js";
import { isOccupied } from "../repair-slot.js";
import type { ServiceContext } from "../service-context.js";
import type { Slot, SlotKey } from "../slot.js";
import { awaitedDatabase } from "./awaited-database.js";
import { awaitedPeer } from "./awaited-peer.js";
import { describeBlockedSuccessor, describeRejection } from "./describe-blocked-successor.js";
import {
  evaluateUpdate,
  IN_PROGRESS,
  progressAfter,
  type UpdateDecision,
} from "./evaluate-update.js";
import { missingPrimary } from "./missing-primary.js";
import { nextSlots, type SlotState } from "./next-slots.js";
import { firstSeenMs, isOutdated, slotProgress } from "./slot-progress.js";
import type { Succession } from "./successor-room.js";
import { isUpdateInProgress, type UpdateSettings, updateSettings } from "./update-settings.js";
import { planWaitingSuccessors, type WaitingSuccessors } from "./waiting-successors.js";

/** When this leader first saw each new task running or ended (monotonic clock). */
export type SettledTimes = ReadonlyMap<TaskId, number>;

export const NO_SETTLED_TIMES: SettledTimes = new Map();

export interface UpdatePlan {
  readonly actions: readonly Action[];
  /** Replacements that wait because the service is below its minimum. */
  readonly held?: readonly Action[];
  /**
   * Set if `actions` fail the update because this successor gets no node, or cannot get its
   * volumes.
   */
  readonly blocked?: Succession | undefined;
  /** Slots affected by `actions`: nothing else may change them in this plan. */
  readonly affectedSlots: ReadonlySet<SlotKey>;
  readonly settledTimes: SettledTimes;
  readonly wakeInMs?: number;
}

const NOTHING: UpdatePlan = {
  actions: [],
  affectedSlots: new Set(),
  settledTimes: NO_SETTLED_TIMES,
};

/** @param slots the held slots that stay and may be updated */
export function planUpdate(
  slots: readonly Slot[],
  context: ServiceContext,
  known: SettledTimes,
): UpdatePlan {
  if (!needsUpdate(slots, context)) return NOTHING;
  const rules = settingsFor(slots, context);
  const settledTimes = new Map<TaskId, number>();
  const settledMs = (task: Task): number => {
    const ms = known.get(task.id) ?? firstSeenMs(task, context.time);
    settledTimes.set(task.id, ms);
    return ms;
  };
  const states = slots.map((slot) => ({
    slot,
    progress: slotProgress(slot, context, { settledMs, rules }),
  }));
  const progress = states.map((state) => state.progress);
  const waiting = planWaitingSuccessors(states, context, rules);
  const decision = evaluateUpdate(
    context.service,
    progress,
    rules,
    () => rollbackRefusal(context),
    {
      findMissingPrimary: () => missingPrimary(context, progress, rules),
      describeBlocked: () =>
        waiting.blocked &&
        describeBlockedSuccessor(
          context.view,
          serviceAfterFailure(context, rules),
          waiting.blocked,
        ),
      describeRejection: (task) => describeRejection(context.view, task),
    },
  );
  const input = { states, context, rules, settledTimes, waiting };
  if (decision.kind !== "start" && decision.kind !== "continue")
    return executeDecision(decision, input);
  const database = awaitedDatabase(context.view, context.service);
  return database ? waitForDatabase(database, input) : executeDecision(decision, input);
}

/**
 * The plan while the database is being updated. It replaces no task, and the service is planned
 * again when the database's update ends.
 */
function waitForDatabase(database: Service, input: UpdateInput): UpdatePlan {
  const name = serviceName(database.frame);
  if (isUpdatePaused(database.update)) {
    const message = `update paused because ${name} has not got the new version of their shared secret`;
    return executeDecision({ kind: "pause", message }, input);
  }
  const condition = `${name} has the new version of their shared secret`;
  const actions = recordProgress(input.context, condition);
  return { ...NOTHING, settledTimes: input.settledTimes, actions };
}

/**
 * The action that marks the update as begun, or that changes what it is said to wait for.
 * @param condition completes "waits until"; undefined if the update does not wait
 */
function recordProgress(
  { service, time }: ServiceContext,
  condition: string | undefined,
): Action[] {
  const { update: before, version: basis } = service;
  const message = condition === undefined ? IN_PROGRESS : `${UPDATE_WAITS} ${condition}`;
  if (!isUpdateInProgress(before)) {
    // Failures of an earlier update do not count.
    const begun = progressAfter({ kind: "start" }, undefined, time.atMs);
    return [{ kind: "observe-update", basis, update: { ...begun, message } }];
  }
  // The message of a rollback has its cause, and that of a hold says what a user can do.
  const isPlainUpdate = before.state === "updating" && before.canaryFrom === undefined;
  const isReplaceable = condition === undefined ? isWaitMessage(before.message) : isPlainUpdate;
  if (!isReplaceable || before.message === message) return [];
  return [{ kind: "observe-update", basis, update: { ...before, message } }];
}

function serviceAfterFailure({ service }: ServiceContext, rules: UpdateSettings): Service {
  return rules.failureAction === "rollback" ? { ...service, ...service.previous } : service;
}

/**
 * Why the previous spec cannot be restored. While a spec is only the previous one, its secrets and
 * configs can be removed, its names can be taken, and its volumes can become outdated.
 */
function rollbackRefusal({ service, time, view }: ServiceContext): string | undefined {
  const { id, previous } = service;
  const template = previous && view.revision(id, previous.revision)?.template;
  if (previous === undefined || template === undefined) return undefined;
  return (
    missingFiles(view, template) ??
    aliasConflict(view, id, { frame: previous.frame, template }) ??
    outdatedVolumesOfService(view, service, previous, time.atMs)[0]
  );
}

/** A default order gives way to anonymous volumes, which only one task at a time can have. */
function settingsFor(slots: readonly Slot[], { service, view }: ServiceContext): UpdateSettings {
  const rules = updateSettings(service);
  if (!rules.isDefaultOrder) return rules;
  const tasks = slots.flatMap(({ active }) => active);
  if (!passVolumesOn(view, service, tasks)) return rules;
  return updateSettings({ ...service, frame: withoutDefaultOrder(service.frame) });
}

/** Fast path: most services are not being updated, and some have 100,000 slots. */
function needsUpdate(slots: readonly Slot[], context: ServiceContext): boolean {
  const { update } = context.service;
  if (isUpdatePaused(update)) return false;
  return isUpdateInProgress(update) || slots.some((slot) => isOutdated(slot, context));
}

interface UpdateInput {
  readonly states: readonly SlotState[];
  readonly context: ServiceContext;
  readonly rules: UpdateSettings;
  readonly waiting: WaitingSuccessors;
  readonly settledTimes: SettledTimes;
}

function executeDecision(decision: UpdateDecision, input: UpdateInput): UpdatePlan {
  const { service, time } = input.context;
  switch (decision.kind) {
    case "none":
      return NOTHING;
    case "start":
      return replaceNext(input);
    case "continue": {
      const advance = replaceNext(input);
      return { ...advance, ...earliestWakeUp(advance.wakeInMs, decision.wakeInMs) };
    }
    case "pause": {
      const update = progressAfter(decision, service.update, time.atMs);
      // No further task stops for a successor: the next plan withdraws them.
      const preparing = input.states.filter(({ slot }) => slot.active[1]?.replaces !== undefined);
      return {
        ...NOTHING,
        blocked: input.waiting.blocked,
        affectedSlots: new Set(preparing.map(({ slot }) => slot.key)),
        actions: [{ kind: "observe-update", basis: service.version, update }],
      };
    }
    case "complete": {
      const update = progressAfter(decision, service.update, time.atMs);
      return { ...NOTHING, actions: [{ kind: "observe-update", basis: service.version, update }] };
    }
    case "roll-back": {
      const update = progressAfter(decision, service.update, time.atMs);
      // All slots are excluded from repairs: the rollback is about to change their template.
      const affectedSlots = new Set(input.states.map(({ slot }) => slot.key));
      return {
        ...NOTHING,
        blocked: input.waiting.blocked,
        affectedSlots,
        actions: [{ kind: "roll-back", basis: service.version, update }],
      };
    }
  }
}

function earliestWakeUp(...candidates: readonly (number | undefined)[]): {
  readonly wakeInMs?: number;
} {
  const times = candidates.filter((ms) => ms !== undefined);
  return times.length === 0 ? {} : { wakeInMs: Math.min(...times) };
}

function replaceNext({ states, context, rules, settledTimes, waiting }: UpdateInput): UpdatePlan {
  const { inProgress, wakeInMs } = slotsInProgress(states, rules);
  const { held = [], slots: due, ...next } = nextSlots(states, inProgress, context, rules);
  const replacesReadyTask = due.some(hasReadyTask) || waiting.keepsReadyTask === true;
  const host = replacesReadyTask ? awaitedPeer(context.view, context.service) : undefined;
  const chosen = host === undefined ? due : due.filter((slot) => !hasReadyTask(slot));
  const condition =
    host && `${nodeHostname(host)} is connected or down, because its tasks cannot answer new tasks`;
  return {
    actions: [
      ...recordProgress(context, condition),
      ...waiting.fallbacks.values(),
      ...chosen.map((slot) => replaceTask(slot, context, rules)),
    ],
    held: held.map((slot) => replaceTask(slot, context, rules)),
    affectedSlots: new Set([...waiting.fallbacks.keys(), ...chosen.map((slot) => slot.key)]),
    settledTimes,
    ...earliestWakeUp(wakeInMs, next.wakeInMs, waiting.wakeInMs),
  };
}

function hasReadyTask({ active }: Slot): boolean {
  return active.some(isReady);
}

/** Slots in progress: until the new task runs or has ended, and for the delay after that. */
function slotsInProgress(
  states: readonly SlotState[],
  { delayMs }: UpdateSettings,
): { readonly inProgress: number; readonly wakeInMs: number | undefined } {
  let inProgress = 0;
  let wakeInMs: number | undefined;
  for (const { progress } of states) {
    if (progress.kind === "starting") {
      inProgress++;
      wakeInMs = earliestWakeUp(wakeInMs, progress.dueInMs).wakeInMs;
    }
    if (progress.kind !== "settled" || progress.agoMs >= delayMs) continue;
    inProgress++;
    wakeInMs = Math.min(delayMs - progress.agoMs, wakeInMs ?? delayMs);
  }
  return { inProgress, wakeInMs };
}

function replaceTask(slot: Slot, context: ServiceContext, { order }: UpdateSettings): Action {
  const old = slot.active.at(-1);
  if (old === undefined) {
    const desired = isOccupied(slot, context) ? "ready" : "running";
    return { kind: "create-task", task: newTask(slot, desired, context) };
  }
  if (order === "start-first" && old.status.state === "running") {
    const successor = newTask(slot, "running", context);
    return { kind: "replace-task", taskId: old.id, order: "start-first", successor };
  }
  if (context.preparesSuccessors && canKeepServing(old, context)) {
    const successor = { ...newTask(slot, "ready", context), replaces: old.id };
    return { kind: "replace-task", taskId: old.id, order: "stop-first", successor };
  }
  const mustWait =
    isOccupied(slot, context) ||
    (!isTerminal(old.status.state) &&
      old.nodeId !== undefined &&
      context.eligibilityOf(old) !== "lost");
  const successor = newTask(slot, mustWait ? "ready" : "running", context);
  return { kind: "replace-task", taskId: old.id, order: "stop-first", successor };
}

function canKeepServing(task: Task, context: ServiceContext): boolean {
  const isRunning = task.desired === "running" && task.status.state === "running";
  return isRunning && context.eligibilityOf(task) === "eligible";
}

function newTask(slot: Slot, desired: NewTask["desired"], context: ServiceContext): NewTask {
  const { revision } = context.service;
  return { slot: slot.key, revision, desired, restarts: NO_RESTART_HISTORY };
}
