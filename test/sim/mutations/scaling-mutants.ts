/** Mutants of autoscaling: one for each of its rules. */
import type { Mutant } from "./mutant.js";

const PLAN = "manager/autoscaling/core/plan-scaling.ts";
const WINDOW = "manager/autoscaling/core/load-window.ts";
const MEASUREMENT = "manager/autoscaling/core/measurement.ts";
const CHANGES = "manager/api/services/core/service-changes.ts";
const CHECKS = "manager/api/services/core/check-autoscaling.ts";
const RULES = "test/sim/scaling/rules.sim.test.ts";
const COMMANDS = "cli/commands/service/autoscaling.test.ts";

export const SCALING_MUTANTS: readonly Mutant[] = [
  {
    name: "a surge waits for the mean of the load",
    file: PLAN,
    find: "sustained.tasks >= SURGE_LOAD * window.replicas",
    replace: "false",
    caughtBy: RULES,
  },
  {
    name: "a spike adds replicas",
    file: WINDOW,
    find: "load.tasks < lowest.tasks ? load : lowest",
    replace: "load.tasks > lowest.tasks ? load : lowest",
    caughtBy: RULES,
  },
  {
    name: "the autoscaler has no tolerance",
    file: PLAN,
    find: "TOLERATED_LOAD = 1.1",
    replace: "TOLERATED_LOAD = 1",
    caughtBy: RULES,
  },
  {
    name: "a shrinking backlog adds replicas",
    file: PLAN,
    find: "if (isBacklogShrinking(window))",
    replace: "if (false)",
    caughtBy: RULES,
  },
  {
    name: "the autoscaler exceeds the maximum",
    file: PLAN,
    find: "GROWTH_MAX * replicas, settings.max)",
    replace: "GROWTH_MAX * replicas)",
    caughtBy: RULES,
  },
  {
    name: "the autoscaler goes below the minimum",
    file: PLAN,
    find: "Math.max(settings.min, Math.ceil(load.tasks))",
    replace: "Math.max(1, Math.ceil(load.tasks))",
    caughtBy: RULES,
  },
  {
    name: "replicas are removed despite a recent peak",
    file: PLAN,
    find: "const [peak = mean] = peaks;",
    replace: "const peak = mean;",
    caughtBy: RULES,
  },
  {
    name: "a new leader removes replicas without history",
    file: PLAN,
    find: "nowMs - sinceMs < settings.downAfter",
    replace: "false",
    caughtBy: RULES,
  },
  {
    name: "a change of the number begins no new window",
    file: WINDOW,
    find: "window?.replicas === replicas",
    replace: "window !== undefined",
    caughtBy: RULES,
  },
  {
    name: "starting tasks cause further scaling",
    file: PLAN,
    find: "if (waitsForTasks(input, replicas))",
    replace: "if (false)",
    caughtBy: RULES,
  },
  {
    name: "the load from before tasks were ready adds replicas",
    file: PLAN,
    find: "{ ...window, samples: [] }",
    replace: "window",
    caughtBy: RULES,
  },
  {
    name: "the CPU time of a start adds replicas",
    file: MEASUREMENT,
    find: "Math.min(percentage, ceiling)",
    replace: "percentage",
    caughtBy: RULES,
  },
  {
    name: "replicas that are not ready are removed under load",
    file: PLAN,
    find: "ready < replicas && peak.tasks > ready",
    replace: "false",
    caughtBy: RULES,
  },
  {
    name: "a silent router counts as idle",
    file: MEASUREMENT,
    find: 'return describeSilence(input, nodeId, "requests");',
    replace: "continue;",
    caughtBy: RULES,
  },
  {
    name: "a task without CPU time counts as idle",
    file: MEASUREMENT,
    find: 'return describeSilence(input, task.nodeId, "CPU time");',
    replace: "warm.push(0);",
    caughtBy: RULES,
  },
  {
    name: "stale measurements cause scaling",
    file: PLAN,
    find: "nowMs - measurement.askedMs > STALE_AFTER_MS",
    replace: "false",
    caughtBy: RULES,
  },
  {
    name: "a gap in the measurements counts as a low load",
    file: WINDOW,
    find: "gapMs <= GAP_MS_MAX",
    replace: "true",
    caughtBy: RULES,
  },
  {
    name: "replicas are removed during an update",
    file: PLAN,
    find: "if (isUpdateInProgress(service.update))",
    replace: "if (false)",
    caughtBy: RULES,
  },
  {
    name: "a deployment resets the number of replicas",
    file: "shared/model/autoscaling.ts",
    find: "isScaling ? present : frame",
    replace: "frame",
    caughtBy: RULES,
  },
  {
    name: "a user's rollback leaves the bounds of replicas",
    file: CHANGES,
    find: "withKeptScale(previous.frame, service.frame)",
    replace: "previous.frame",
    caughtBy: RULES,
  },
  {
    name: "an automatic rollback leaves the bounds of replicas",
    file: "manager/orchestration/orchestrator/core/action-changes.ts",
    find: "withKeptScale(previous.frame, service.frame)",
    replace: "previous.frame",
    caughtBy: RULES,
  },
  {
    name: "the autoscaler asks for tasks without room",
    file: "manager/autoscaling/core/find-room.ts",
    find: " - waiting.length)",
    replace: ")",
    caughtBy: RULES,
  },
  {
    name: "replicas are added although all CPUs are full",
    file: PLAN,
    find: "fullHosts(window));",
    replace: "[]);",
    caughtBy: RULES,
  },
  {
    name: "a service at its maximum is no problem",
    file: "manager/autoscaling/core/scaling-state.ts",
    find: "streak.lastMs - streak.sinceMs >= LIMIT_LASTS_MS",
    replace: "false",
    caughtBy: RULES,
  },
  {
    name: "a short peak at the maximum is a problem",
    file: "manager/autoscaling/core/scaling-state.ts",
    find: "LIMIT_LASTS_MS = 30 * SECOND_MS",
    replace: "LIMIT_LASTS_MS = 0",
    caughtBy: RULES,
  },
  {
    name: "`service scale` leaves the bounds of replicas",
    file: CHANGES,
    find: "if (isScaledByHand) checkManualScale(frame);",
    replace: "",
    caughtBy: COMMANDS,
  },
  {
    name: "replicas with volumes of their own are autoscaled",
    file: CHECKS,
    find: "  checkVolumes(spec);",
    replace: "",
    caughtBy: COMMANDS,
  },
  {
    name: "autoscaling goes below the minimum of ready tasks",
    file: CHECKS,
    find: "min < minimumReady",
    replace: "false",
    caughtBy: COMMANDS,
  },
];
