/** Follows a deployment that the leader carries out, then its undo or its watch, and reports how it has ended. */
import type { Operation } from "../../../shared/docker-api/operation.js";
import type { DeploymentResult } from "../../../shared/docker-api/release.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { dataNote, OUTSIDE_CAUSE_ADVICE } from "../../../shared/model/release.js";
import { shortName } from "../../../shared/model/stack.js";
import { type CommandContext, printLine } from "../../context.js";
import { PartialFailureError } from "../../errors.js";
import { followOperation, reportResult, resultOf } from "../../operations/follow-operation.js";
import { unless } from "../../optional-answer.js";
import type { DeployFlags } from "../deploy-flags.js";
import { findReleases } from "./find-releases.js";
import type { Lease } from "./lease.js";
import type { DeployReport } from "./reports.js";
import { describeFailedRollback, rollbackCommandLine } from "./roll-back.js";

interface Followed {
  readonly specs: readonly ServiceSpec[];
  readonly flags: DeployFlags;
  readonly report: DeployReport;
}

/** @throws PartialFailureError also after a successful undo, or the signal's reason after Ctrl-C */
export async function followDeployment(
  context: CommandContext,
  lease: Lease,
  followed: Followed,
): Promise<void> {
  const { flags, report, specs } = followed;
  const operation = await followOperation(context, lease.id, report.progress);
  if (operation.State !== "succeeded") {
    const result = await unless("failed", lease.end());
    if (operation.State === "cancelled") reportCancellation(context, operation, result);
    await report.failed?.(lease.stack);
    throw await followFailure(context, operation, followed, result);
  }
  let result = await lease.end();
  if (flags.watch === true && operation.NextID !== undefined) {
    const watch = await followOperation(context, operation.NextID, {
      ...report.progress,
      onInterrupt: "detach",
    });
    if (watch.State === "failed")
      throw await followFailure(context, watch, followed, await lease.end());
    reportResult(context, watch);
    result = withoutWatch(result);
  }
  await report.deployed({ stack: lease.stack, specs, result });
  if (flags.watch !== true || operation.NextID !== undefined) return;
  if (result.Release?.Outcome === "canaries")
    throw new PartialFailureError([
      "The release has no verdict, because it is not watched while its canaries wait for you. To have it watched, give them `promote_after`.",
    ]);
  printLine(context.stderr, "This deployment has changed no service that is watched.");
}

function withoutWatch(result: DeploymentResult): DeploymentResult {
  if (result.Release === undefined) return result;
  const { Watch: _ended, ...release } = result.Release;
  return { ...result, Release: release };
}

function reportCancellation(
  context: CommandContext,
  operation: Operation,
  result: DeploymentResult | undefined,
): never {
  const { stderr } = context;
  if (result?.IsStored !== false)
    printLine(
      stderr,
      "The deployment was interrupted, and is not rolled back. Updates that have begun continue.\nTo finish it, run the same command again.",
    );
  if (result?.RollbackTo !== undefined)
    printLine(
      stderr,
      undoAdvice(context, operation.Subject, result.RollbackTo, result.OutdatedVolumes),
    );
  // If the operation has a message, it says what was not deployed, so it is printed even after
  // Ctrl-C.
  if (!operation.Message) context.interrupted.throwIfAborted();
  throw new PartialFailureError([resultOf(operation)]);
}

/** @param failed the deployment, or its watch */
async function followFailure(
  context: CommandContext,
  failed: Operation,
  { report }: Followed,
  result: DeploymentResult | undefined,
): Promise<PartialFailureError> {
  const { NextID: undoId, Subject: stack } = failed;
  // If the deployment has stored no release, the result has the newest release, which may be the
  // undo.
  const number = result?.Release?.UndoOf ?? result?.Release?.Number;
  const summary = `${number === undefined ? "The release" : `Release ${number}`} of ${stack} has failed`;
  const history = `see \`skep history -p ${stack}\``;
  const failure = (...lines: string[]): PartialFailureError =>
    new PartialFailureError([resultOf(failed), ...lines]);
  if (undoId === undefined) {
    if (result?.IsStored !== true) return failure();
    if (result.RollbackTo !== undefined)
      return failure(
        `${summary}. ${undoAdvice(context, stack, result.RollbackTo, result.OutdatedVolumes)}`,
      );
    return failure(
      `${summary}, and nothing was undone, because no release restores the stack as it was: ${history}.`,
    );
  }

  printLine(context.stderr, resultOf(failed));
  printLine(context.stdout, "Undoing the release");
  // Ctrl-C only detaches, because a cancelled undo would leave the stack half in each release.
  const undo = await followOperation(context, undoId, {
    ...report.progress,
    onInterrupt: "detach",
  });
  const releases = await unless("failed", findReleases(context.client, stack));
  const undoing = releases?.findLast(({ UndoOf }) => UndoOf !== undefined && UndoOf === number);
  const { Keeps: kept = [], RollbackOf: target } = undoing ?? {};
  const offer =
    undoing?.OffersSnapshot === true && target !== undefined
      ? `To restore the snapshot, and set aside what was written since, run: ${rollbackCommandLine(context, stack, target, { restoresData: true })}`
      : undefined;
  const notes = [undoing && dataNote(undoing), offer, OUTSIDE_CAUSE_ADVICE].filter(
    (note) => note !== undefined,
  );
  if (undo.State !== "succeeded") {
    if (target !== undefined)
      return new PartialFailureError([
        ...(await describeFailedRollback(context, undo, target)),
        ...notes,
      ]);
    return new PartialFailureError([
      resultOf(undo),
      `${summary}, and so has its undo: ${history}.`,
    ]);
  }
  if (target === undefined)
    return new PartialFailureError([`${summary}, and was rolled back.`, ...notes]);
  const outcome = `${summary}, and was rolled back to release ${target}`;
  if (kept.length === 0) return new PartialFailureError([`${outcome}.`, ...notes]);
  return new PartialFailureError([
    `${outcome}, except for ${kept.map((name) => shortName(stack, name)).join(", ")}.`,
    ...notes,
    `If the former images can read the present data, undo the rest with: ${rollbackCommandLine(context, stack, target)}`,
  ]);
}

function undoAdvice(
  context: CommandContext,
  stack: string,
  to: number,
  outdated: readonly string[] | undefined,
): string {
  if (outdated === undefined) return `To undo it, run: ${rollbackCommandLine(context, stack, to)}`;
  const command = rollbackCommandLine(context, stack, to, { allowsOutdatedVolumes: true });
  return [
    "Nothing was undone, because the stack has moved its data:",
    ...outdated.map((sentence) => `  ${sentence}`),
    "To keep the present data, deploy working code with the present volumes.",
    `To return to the earlier data, run: ${command}`,
  ].join("\n");
}
