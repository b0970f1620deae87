/**
 * Mutants of orchestrator, updater, scheduler, dispatcher and agent. The cluster simulation must
 * detect those that name no test: the others need a coincidence that few of its seeds have.
 */
import type { Mutant } from "./mutant.js";

type Bug = readonly [
  name: string,
  file: string,
  find: string,
  replace: string,
  test?: Mutant["caughtBy"],
];

const BUGS: readonly Bug[] = [
  [
    "a slot with a stopping task counts as empty",
    "manager/orchestration/orchestrator/core/repair-slot.ts",
    '(task) => !hasStopped(task) && context.eligibilityOf(task) !== "lost",',
    "(task) => task.slot < 0,",
  ],
  [
    "a drain ignores start-first",
    "manager/orchestration/orchestrator/core/repair-slot.ts",
    'context.updateConfig().Order === "start-first" &&',
    'context.updateConfig().Order === "never" &&',
  ],
  [
    "start-first, the old task is stopped before the new one runs",
    "manager/orchestration/orchestrator/core/repair-slot.ts",
    "const isUp = (isReady(newest) && lingerMs === 0) || hasCompletedUnchecked(newest, context);",
    'const isUp = newest.status.state !== "new";',
  ],
  [
    "a failed task is restarted without its delay",
    "manager/orchestration/orchestrator/core/repair-slot.ts",
    "const mustWait = eligible && restartDelayMs(policy) > 0;",
    "const mustWait = eligible && restartDelayMs(policy) < 0;",
  ],
  [
    "the restart delay is skipped",
    "manager/orchestration/orchestrator/core/repair-slot.ts",
    "return delayMs - context.ageMs(task);",
    "return 0 - context.ageMs(task);",
  ],
  [
    "a lost node's tasks are not replaced",
    "manager/orchestration/orchestrator/core/node-eligibility.ts",
    'if (node === undefined || node.status.state === "down") return "lost";',
    'if (node === undefined) return "lost";',
  ],
  [
    "a drained node keeps its tasks",
    "manager/orchestration/orchestrator/core/node-eligibility.ts",
    '      return "leaving";\n    case "pause":',
    '      return "eligible";\n    case "pause":',
  ],
  [
    "the restart condition is ignored",
    "manager/orchestration/orchestrator/core/restart.ts",
    'return task.status.state !== "complete";',
    "return true;",
  ],
  [
    "restart attempts are not counted",
    "manager/orchestration/orchestrator/core/restart.ts",
    "return allowed - counted.length;",
    "return allowed;",
  ],
  [
    "the restart back-off never starts",
    "manager/orchestration/orchestrator/core/restart.ts",
    "if (delayedRestarts <= 0) return 0;",
    "if (delayedRestarts <= 99) return 0;",
  ],
  [
    "surplus slots are not removed",
    "manager/orchestration/orchestrator/core/replicated.ts",
    "actions: surplus.flatMap(removeSlot),",
    "actions: surplus.slice(1).flatMap(removeSlot),",
  ],
  [
    "a global service stays on drained nodes",
    "manager/orchestration/orchestrator/core/global.ts",
    'if (availability === "drain" || !context.acceptsNode(node)) return "ineligible";',
    'if (!context.acceptsNode(node)) return "ineligible";',
  ],
  [
    "a job ignores its concurrency",
    "manager/orchestration/orchestrator/core/job.ts",
    "Math.min(missing, concurrent - active)",
    "missing",
  ],
  [
    "an update ignores its parallelism",
    "manager/orchestration/orchestrator/core/updater/next-slots.ts",
    "parallelism - inProgress",
    "parallelism",
  ],
  [
    "an update skips its delay",
    "manager/orchestration/orchestrator/core/updater/plan-update.ts",
    'if (progress.kind !== "settled" || progress.agoMs >= delayMs) continue;',
    'if (progress.kind !== "settled" || progress.agoMs >= 0) continue;',
  ],
  [
    "an update swaps stop-first and start-first",
    "manager/orchestration/orchestrator/core/updater/plan-update.ts",
    'if (order === "start-first" && old.status.state === "running") {',
    'if (order === "stop-first" && old.status.state === "running") {',
  ],
  [
    "an update completes without monitoring its tasks",
    "manager/orchestration/orchestrator/core/updater/evaluate-update.ts",
    "return wakeInMs > 0 ?",
    "return wakeInMs > 1e9 ?",
  ],
  [
    "the failure ratio is ignored",
    "manager/orchestration/orchestrator/core/updater/evaluate-update.ts",
    "failed.length / updated <= rules.maxFailureRatio",
    "updated === 0",
  ],
  [
    "a rollback uses the update's settings",
    "manager/orchestration/orchestrator/core/updater/update-settings.ts",
    "(isRollback(update) ? frame.RollbackConfig : frame.UpdateConfig) ?? {};",
    "frame.UpdateConfig ?? {};",
  ],
  [
    "tasks are placed on paused and lost nodes",
    "manager/scheduling/core/filters.ts",
    'node.status.state === "ready" && (nodeAvailability(node) === "active" || purpose === "backup"),',
    'nodeAvailability(node) !== "drain",',
  ],
  [
    "placement constraints are ignored",
    "manager/scheduling/core/filters.ts",
    "accepts: ({ node }, demand) => matchesNode(demand.classConstraints, node),",
    "accepts: ({ node }) => matchesNode([], node),",
  ],
  [
    "a host port is assigned twice",
    "manager/scheduling/core/node-load.ts",
    "return ports.every((port) => !this.#ports.has(port));",
    "return ports.length >= 0;",
  ],
  [
    "max replicas per node are ignored",
    "manager/scheduling/core/filters.ts",
    "maxPerNode === 0 || node.tasksOf(service) < maxPerNode,",
    "maxPerNode === 0 || node.tasksOf(service) >= 0,",
  ],
  [
    "a task's reservation is released before its end is reported",
    "manager/scheduling/core/cluster-state.ts",
    "if (task.nodeId !== undefined && holdsResources(task)) this",
    "if (task.nodeId !== undefined && holdsResources(task) && shouldRun(task.desired)) this",
  ],
  [
    "an uncommitted placement reserves nothing",
    "manager/scheduling/core/place-tasks.ts",
    "  load.reserve(demand, generics);\n  index.countTask(load, kind, 1);\n  return generics",
    "  return generics",
  ],
  [
    "a worker receives other nodes' tasks",
    "manager/dispatcher/core/assignments.ts",
    "return view.tasksOfNode(nodeId).filter((task) => isAssignedTo(task, nodeId));",
    "return view.tasks().filter((task) => task.nodeId !== undefined && isAssignedTo(task, task.nodeId));",
  ],
  [
    "an agent's complete assignment set lacks a task",
    "manager/dispatcher/core/assignment-session.ts",
    "? { tasks: assignedTasks(view, this.#nodeId), removed: [] }",
    "? { tasks: assignedTasks(view, this.#nodeId).slice(1), removed: [] }",
  ],
  [
    "an agent starts a task that should only be prepared",
    "worker/agent/core/task-machine.ts",
    'if (launches === "hold" || (desired === "ready" && launches !== "resume")) return WAIT;',
    'if (launches === "hold") return WAIT;',
  ],
  [
    "a task is reported running before it is healthy",
    "worker/agent/core/task-machine.ts",
    "      return whileStarting(input);",
    "      return whileHealthy(input);",
  ],
  [
    "a task stays on a node that no longer satisfies its constraints",
    "manager/orchestration/orchestrator/core/node-eligibility.ts",
    'return matchesNode(constraints, node) ? "eligible" : "leaving";',
    'return matchesNode([], node) ? "eligible" : "leaving";',
    "test/scenarios/constraint.txt",
  ],
  [
    "a stopping task counts as stopped",
    "manager/orchestration/orchestrator/core/slot.ts",
    "return isTerminal(task.status.state) || (!isPlaced(task) && !shouldRun(task.desired));",
    "return isTerminal(task.status.state) || !shouldRun(task.desired);",
  ],
  [
    "a node whose capacity shrank stays overcommitted",
    "manager/orchestration/orchestrator/core/evictions.ts",
    "const excess = tasksBeyondCapacity(view, nodeId);",
    "const excess = tasksBeyondCapacity(view, nodeId).slice(0, 0);",
  ],
  [
    "an eviction from an overcommitted node is started and cancelled in a loop",
    "manager/orchestration/orchestrator/core/repair-slot.ts",
    " || exceedsCapacity(old, context);",
    ";",
    "test/scenarios/resize.txt",
  ],
  [
    "a restart uses the newest template",
    "manager/orchestration/orchestrator/core/service-context.ts",
    "return isMoved ? this.service.revision : task.revision;",
    "return this.service.revision;",
  ],
  [
    "the successor of a task that an update did not replace has outdated constraints",
    "manager/orchestration/orchestrator/core/service-context.ts",
    "return isMoved ? this.service.revision : task.revision;",
    "return task.revision;",
    "test/scenarios/update-constraint.txt",
  ],
  [
    "failures never count against an update",
    "manager/orchestration/orchestrator/core/updater/evaluate-update.ts",
    'if (rules.failureAction === "continue") return undefined;',
    'if (rules.failureAction !== "nothing") return undefined;',
  ],
  [
    "the failure ratio counts updated slots only",
    "manager/orchestration/orchestrator/core/updater/evaluate-update.ts",
    'const updated = progress.filter(({ kind }) => kind !== "untouched").length;',
    'const updated = progress.filter(({ kind }) => kind === "settled").length;',
  ],
  [
    "a failed rollback is rolled back",
    "manager/orchestration/orchestrator/core/updater/evaluate-update.ts",
    'if (rules.failureAction !== "rollback") {\n    return { kind: "pause", message: `update paused ${reason}` };\n  }\n  if (isRollback(update)) return { kind: "pause", message: `rollback paused ${reason}` };',
    'if (rules.failureAction !== "rollback" && !isRollback(update)) {\n    return { kind: "pause", message: `update paused ${reason}` };\n  }',
    "manager/orchestration/orchestrator/core/updater/evaluate-update.test.ts",
  ],
  [
    "a paused update resumes by itself",
    "shared/model/service.ts",
    'return update?.state === "paused" || update?.state === "rollback_paused";',
    "return update?.startedAtMs === -1;",
  ],
  [
    "released resources do not unblock waiting tasks",
    "manager/scheduling/core/cluster-state.ts",
    "if (freesCapacity(before, after)) this.retryBlocked();",
    "if (freesCapacity(before, after)) return;",
  ],
  [
    "the reservation of a removed task's placement does not unblock waiting tasks",
    "manager/scheduling/core/cluster-state.ts",
    "      // Other tasks may have been refused because of its reservation.\n      this.retryBlocked();",
    "",
    "manager/scheduling/core/cluster-state.test.ts",
  ],
  [
    "an agent is not notified of tasks to stop",
    "manager/dispatcher/core/assignments.ts",
    "if (wasAssigned && isAssigned && before.desired === after.desired) return undefined;",
    "if (wasAssigned && isAssigned) return undefined;",
  ],
  [
    "an agent reports a task as stopped before it has stopped it",
    "worker/agent/core/task-machine.ts",
    'if (observed.kind === "running") return { kind: "stop" };\n  return report({ state: "shutdown"',
    'return report({ state: "shutdown"',
  ],
  [
    "an agent does not stop an unhealthy container",
    "worker/agent/core/task-machine.ts",
    'case "unhealthy":\n',
    'case "unhealthy":\n      if (isReportedUnhealthy) return WAIT;\n',
  ],
  [
    "an agent reports an unhealthy container only after stopping it",
    "worker/agent/core/task-machine.ts",
    'if (isReportedUnhealthy) return { kind: "stop" };',
    'if (observed.health === "unhealthy") return { kind: "stop" };',
  ],
  // The orchestrator never relies on this check, so no seed can detect it.
  [
    "a task is deleted while its agent may still run it",
    "manager/store/core/apply/task.ts",
    "if (isPlaced(task) && !isTerminal(task.status.state))",
    "if (isPlaced(task) && task.slot < 0)",
    "manager/store/core/apply.refusals.test.ts",
  ],
];

export const CLUSTER_MUTANTS: readonly Mutant[] = BUGS.map(([name, file, find, replace, test]) => {
  return { name, file, find, replace, caughtBy: test ?? "cluster simulation" };
});
