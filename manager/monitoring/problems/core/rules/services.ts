/** Finds the services and jobs that do not work. */
import { isBackupHelper } from "../../../../../shared/model/backup.js";
import { isDnsChallenge } from "../../../../../shared/model/dns-challenge.js";
import { docsCommand } from "../../../../../shared/model/docs-command.js";
import { isOneOff } from "../../../../../shared/model/one-off.js";
import { isRouter } from "../../../../../shared/model/router.js";
import { scheduleOf, type ScheduleState } from "../../../../../shared/model/schedule.js";
import {
  isJob,
  isUpdatePaused,
  type Service,
  serviceName,
} from "../../../../../shared/model/service.js";
import { STACK_LABEL } from "../../../../../shared/model/stack.js";
import { describePrimary } from "../../../../orchestration/explain/core/describe-primary.js";
import { hasFailed } from "../../../../orchestration/explain/core/last-failure.js";
import type { StoreView } from "../../../../store/core/view.js";
import { isTakenBack, isUnfinished } from "../../../../store/records/core/read-releases.js";
import { DAMPING_MS } from "../damping.js";
import { type CoreFinding, findingKey, type RuleInput } from "../finding.js";
import {
  changeGraceMs,
  describeFailingTasks,
  describeFault,
  hasFormerVersion,
  rollbackCommand,
} from "./failing-tasks.js";
import {
  dependencyCauses,
  type ServiceRuleInput,
  serviceRuleInput,
  serviceSubject,
  taskCauses,
} from "./service-causes.js";
import { type SlotFault, slotFaults } from "./slot-faults.js";

export function findFailingServices(ruleInput: RuleInput): CoreFinding[] {
  const input = serviceRuleInput(ruleInput);
  return input.view
    .services()
    .filter((service) => !reportsToItsOwner(service))
    .flatMap((service) => judgeService(input, service))
    .filter((finding) => finding !== undefined);
}

/** The failure of such a service is the result of a command, a backup or a certificate's order. */
function reportsToItsOwner({ frame }: Service): boolean {
  return isOneOff(frame) || isBackupHelper(frame) || isDnsChallenge(frame);
}

function judgeService(input: ServiceRuleInput, service: Service): (CoreFinding | undefined)[] {
  const { view } = input;
  const faults = slotFaults(input, service);
  if (service.schedule !== undefined) {
    const faultsOfActiveRuns = faults.filter(({ kind }) => kind !== "not-restarted");
    return [
      failedRun(view, service, service.schedule) ?? failingJob(input, service, faultsOfActiveRuns),
    ];
  }
  if (isJob(service.frame)) {
    // Running it again would migrate the data for a version that the stack no longer has.
    if (isTakenBack(view, service) && faults.every(({ kind }) => kind === "not-restarted"))
      return [];
    const faultsOfLastRun = faults.filter(({ task }) => task.revision === service.revision);
    return [failingJob(input, service, faultsOfLastRun)];
  }
  const tasks = describeFailingTasks(input, service, faults);
  return [tasks, missingPrimary(view, service, tasks), pausedUpdate(view, service)];
}

function missingPrimary(
  view: StoreView,
  service: Service,
  tasks: CoreFinding | undefined,
): CoreFinding | undefined {
  const primary = describePrimary(view, service);
  if (primary === undefined || primary.claims === "one") return undefined;
  const name = serviceName(service.frame);
  // A member that starts, or waits for its host's maintenance, is no reason for the others to elect
  // no primary.
  const followsFromTasks =
    tasks !== undefined && (tasks.severity === "critical" || tasks.failedTaskId !== undefined);
  return {
    kind: "service.primary",
    ...serviceSubject(service),
    severity: "critical",
    cause: `Service ${name} has ${primary.claims === "none" ? "no primary" : "several primaries"}: ${primary.text}`,
    remedy: `\`skep service explain ${name}\` shows what each task claims, and \`skep service logs --tail 50 ${name}\` shows why. The tasks elect their primary themselves, so bring back those that are missing, or repair the check: see ${docsCommand("postgres-details other-replicated-databases")}.`,
    opensAfterMs: Math.max(DAMPING_MS, changeGraceMs(view, service)),
    causedBy: [
      ...(followsFromTasks ? taskCauses(name) : (tasks?.causedBy ?? [])),
      ...dependencyCauses(view, service),
    ],
  };
}

function pausedUpdate(view: StoreView, service: Service): CoreFinding | undefined {
  const { frame, update } = service;
  if (update === undefined || !isUpdatePaused(update)) return undefined;
  const name = serviceName(frame);
  const canReturn = hasFormerVersion(view, service) && !isRouter(frame);
  const next = canReturn
    ? `Deploy a fix, or go back with \`${rollbackCommand(view, service)}\`.`
    : "Then deploy a fix.";
  const resumption = isRouter(frame)
    ? ""
    : ` If the cause was outside the service and has ended, continue with \`skep service update ${name}\`.`;
  return {
    kind: "service.update",
    ...serviceSubject(service),
    severity: "warning",
    cause: `Service ${name} waits for a decision: ${update.message}`,
    remedy: `\`skep service explain ${name}\` shows the failure. ${next}${resumption}`,
    causedBy: [...taskCauses(name), ...releaseCauses(view, service)],
  };
}

function failedRun(
  view: StoreView,
  service: Service,
  { runs }: ScheduleState,
): CoreFinding | undefined {
  const run = runs.findLast(({ state }) => state === "completed" || state === "failed");
  if (run?.state !== "failed" || scheduleOf(service.frame)?.isSuspended === true) return undefined;
  const name = serviceName(service.frame);
  const failed = view
    .tasksOfService(service.id)
    .find((task) => task.run === run.number && hasFailed(task));
  return {
    kind: "job.failing",
    ...serviceSubject(service),
    severity: "warning",
    cause: `The last run of job ${name} failed: ${run.message}`,
    remedy: `Find the cause with \`skep service logs --tail 50 ${name}\`, and run the job again with \`skep service run ${name}\`.`,
    causedBy: [findingKey("node.memory", name), ...dependencyCauses(view, service)],
    ...(failed && { failedTaskId: failed.id }),
  };
}

/** No visitor waits for a job, so its failure is a warning. */
function failingJob(
  input: ServiceRuleInput,
  service: Service,
  faults: readonly SlotFault[],
): CoreFinding | undefined {
  const [fault] = faults;
  const tasks = describeFailingTasks(input, service, faults);
  if (fault === undefined || tasks === undefined) return undefined;
  return {
    ...tasks,
    kind: "job.failing",
    severity: "warning",
    cause: `Job ${serviceName(service.frame)} has not completed: ${describeFault(input.view, fault)}`,
    causedBy: [...(tasks.causedBy ?? []), ...releaseCauses(input.view, service)],
  };
}

function releaseCauses(view: StoreView, service: Service): string[] {
  const stack = service.frame.Labels?.[STACK_LABEL];
  if (stack === undefined) return [];
  const causes = [findingKey("release.undone", stack)];
  if (isUnfinished(view, service)) causes.push(findingKey("release.unfinished", stack));
  return causes;
}
