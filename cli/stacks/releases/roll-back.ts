/** Returns a stack to one of its releases. The managers have the specs, and the leader carries the rollback out. */
import type { Operation } from "../../../shared/docker-api/operation.js";
import type {
  OfferedSnapshot,
  Release,
  RollbackPlan,
  RollbackRequest,
} from "../../../shared/docker-api/release.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import {
  changesNothing,
  rollbackDataNote,
  rollbackInterruptions,
  rollbackLines,
  rollbackWarnings,
} from "../../../shared/plan-text/rollback.js";
import { clusterFlag } from "../../advice-watcher.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError } from "../../errors.js";
import { secretValuesOf } from "../../flags/show-values.js";
import { followOperation, resultOf } from "../../operations/follow-operation.js";
import { unless } from "../../optional-answer.js";
import { humanDuration } from "../../output/human.js";
import { type DeployFlags, timeoutMsOf } from "../deploy-flags.js";
import { ofStack } from "../stack-objects.js";
import { failedAttempts } from "./attempts.js";
import { findReleases } from "./find-releases.js";
import { summaryOf, takenBackLine } from "./history-view.js";
import { clusterIdOf, Lease } from "./lease.js";
import { fullReport } from "./reports.js";
import { hasLeftFailure } from "./rollback-guard.js";

interface Rollback {
  readonly stack: string;
  /** The number of the target release. If undefined, the rollback undoes the last change. */
  readonly to: number | undefined;
  readonly flags: Pick<DeployFlags, "quiet" | "show-values" | "timeout">;
  readonly allowsOutdatedVolumes: boolean;
  readonly restoresData: boolean;
}

type Consents = Partial<Pick<Rollback, "allowsOutdatedVolumes" | "restoresData">>;

/**
 * Builds the `skep rollback` command that a message advises. It selects the cluster as the current
 * command did, because another cluster may have a stack of the same name.
 */
export function rollbackCommandLine(
  { choice }: CommandContext,
  stack: string,
  to: number,
  { allowsOutdatedVolumes = false, restoresData = false }: Consents = {},
): string {
  const override = allowsOutdatedVolumes ? " --allow-outdated-volumes" : "";
  const restore = restoresData ? " --restore-data" : "";
  return `skep${clusterFlag(choice)} rollback${override}${restore} -p ${stack} ${to}`;
}

function requestOf({ allowsOutdatedVolumes, restoresData, to }: Rollback): RollbackRequest {
  return {
    ...(to !== undefined && { To: to }),
    ...(allowsOutdatedVolumes && { AllowOutdatedVolumes: true }),
    ...(restoresData && { RestoreData: true }),
  };
}

function requestPlan({ client }: CommandContext, rollback: Rollback): Promise<RollbackPlan> {
  return client.request("POST /skep/v1/stacks/:id/rollback/plan", {
    id: rollback.stack,
    body: requestOf(rollback),
  });
}

/** @throws FailedPreconditionError if a deployment of this machine has just failed, and the rollback would take back another release */
export async function checkAfterAttempts(
  context: CommandContext,
  rollback: Rollback,
  startedAtMs: number,
  releases: readonly Release[],
): Promise<void> {
  const target = { stack: rollback.stack, clusterId: await clusterIdOf(context.client) };
  const attempts = await failedAttempts(context, target, startedAtMs);
  const newest = releases.at(-1);
  if (newest === undefined || attempts.every((attempt) => hasLeftFailure(attempt, newest))) return;
  const plan = await requestPlan(context, rollback);
  // The plan knows nothing of a deployment that still runs.
  if (newest.Outcome !== "running" && changesNothing(plan)) return;
  const { Number: to } = plan.Target;
  throw new FailedPreconditionError(
    `nothing was rolled back, because the last deployment from this machine has left no failed release. To return to release ${to} nevertheless, run \`${rollbackCommandLine(context, rollback.stack, to, rollback)}\``,
  );
}

/** Prints what the rollback would do. @throws DaemonResponseError with all that prevents it */
export async function planRollback(
  context: CommandContext,
  rollback: Rollback,
  to = rollback.to,
): Promise<void> {
  const { stderr, stdout } = context;
  const { flags, stack } = rollback;
  const plan = await requestPlan(context, { ...rollback, to });
  // A manager of an earlier release ignores the request.
  if (rollback.restoresData && plan.Snapshot?.IsRestored !== true)
    throw new FailedPreconditionError("--restore-data needs a newer skepd on every manager");
  const { UndoOf: undone } = plan.Target;
  if (rollback.to === undefined && undone !== undefined && changesNothing(plan)) {
    printLine(
      stdout,
      `Release ${undone} has already been undone. To go further back, name a release of \`skep history -p ${stack}\`.`,
    );
    return;
  }
  const lines = [
    `Plan: return ${stack} to release ${plan.Target.Number} (${summaryOf(plan.Target)})`,
    ...rollbackLines(plan, secretValuesOf(flags)),
  ];
  printLine(stdout, lines.join("\n  "));
  const releases = await findReleases(context.client, stack);
  const present = releases.findLast(({ Outcome }) => Outcome !== "running");
  if (present !== undefined && present.Number !== plan.Target.Number && !changesNothing(plan))
    printLine(stdout, takenBackLine(present, context.clock.wallMs()));
  for (const line of rollbackInterruptions(plan)) printLine(stdout, line);
  printLine(stdout, rollbackDataNote(plan));
  if (plan.Snapshot !== undefined)
    printLine(stdout, describeSnapshot(context, rollback, plan.Target, plan.Snapshot));
  for (const warning of rollbackWarnings(plan)) printLine(stderr, `WARNING: ${warning}`);
}

function describeSnapshot(
  context: CommandContext,
  rollback: Rollback,
  target: Release,
  { IsRestored, Release: release, TakenAt, Volumes }: OfferedSnapshot,
): string {
  const age = humanDuration(context.clock.wallMs() - Date.parse(TakenAt)).toLowerCase();
  const taken = `The snapshot of ${Volumes.join(", ")} was taken ${age} ago, before release ${release}.`;
  if (IsRestored) return taken;
  const command = rollbackCommandLine(context, rollback.stack, target.Number, {
    ...rollback,
    restoresData: true,
  });
  return `${taken} To restore it, and set aside what was written since, run: ${command}`;
}

/** @throws ClusterError */
export async function rollBack(context: CommandContext, rollback: Rollback): Promise<void> {
  const { flags, stack } = rollback;
  const lease = new Lease(context, stack, timeoutMsOf(flags));
  const request = { Rollback: requestOf(rollback) };
  const { RollbackOf: to = 0 } = await lease.start(request, async ({ RollbackOf }) => {
    await planRollback(context, rollback, RollbackOf);
    return request;
  });
  const report = fullReport(context, flags);
  const operation = await followOperation(context, lease.id, report.progress);
  if (operation.State !== "succeeded") {
    if (!operation.Message) context.interrupted.throwIfAborted();
    const result = rollback.restoresData ? await unless("failed", lease.end()) : undefined;
    const release = result?.IsStored === true ? result.Release : undefined;
    throw new PartialFailureError(
      release?.Data === undefined
        ? await describeFailedRollback(context, operation, to, rollback)
        : describeFailedRestore(context, operation, release, rollback),
    );
  }
  const services = await context.client.request("GET /services", ofStack(stack));
  const result = await lease.end();
  await report.deployed({ stack, specs: services.map(({ Spec }) => Spec), result });
  if (result.IsStored && result.Release?.Data !== undefined)
    printLine(context.stdout, result.Release.Data);
}

/**
 * A restore uses its snapshot up, so a second try asks for it only while it is offered.
 * No later release is advised, because the data may lack the migrations of that release now.
 */
function describeFailedRestore(
  context: CommandContext,
  operation: Operation,
  { Data = "", HasRestoredData = false, OffersSnapshot = false, RollbackOf: to = 0 }: Release,
  rollback: Rollback,
): string[] {
  const cause = resultOf(operation);
  const consents = { ...rollback, restoresData: OffersSnapshot };
  const command = rollbackCommandLine(context, rollback.stack, to, consents);
  // After a partial restore, `Data` ends with the commands that restore the rest.
  const next =
    HasRestoredData || OffersSnapshot
      ? "To try it again, run"
      : "After that, finish the rollback with";
  return [cause, ...(cause.includes(Data) ? [] : [Data]), `${next}: ${command}`];
}

/** @returns the cause, and how to go on */
export async function describeFailedRollback(
  context: CommandContext,
  operation: Operation,
  to: number,
  options?: Consents,
): Promise<string[]> {
  const { State, Subject: stack } = operation;
  const retry = `To try it again, run: ${rollbackCommandLine(context, stack, to, options)}`;
  if (State === "cancelled") return [resultOf(operation), retry];
  return [
    resultOf(operation),
    `The rollback has failed. ${retry}`,
    ...(await otherChoice(context, stack, to)),
  ];
}

async function otherChoice(
  context: CommandContext,
  stack: string,
  tried: number,
): Promise<string[]> {
  const releases = await unless(
    "failed",
    context.client.request("GET /skep/v1/stacks/:id/releases", { id: stack }),
  );
  const last = releases?.findLast(({ Outcome }) => Outcome === "succeeded");
  if (last === undefined || [last.Number, last.RollbackOf].includes(tried)) return [];
  // After a restore, the data may lack the migrations of that release.
  if (releases?.some((later) => later.Number > last.Number && later.Data !== undefined) === true)
    return [];
  return [
    `To return to the last release that succeeded, run: ${rollbackCommandLine(context, stack, last.Number)}`,
  ];
}
