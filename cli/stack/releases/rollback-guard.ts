/** Keeps `skep deploy || skep rollback` from taking back a release that the failed command has not made. */
import type { Release } from "../../../shared/docker-api/release.js";
import { ClusterError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { CommandContext } from "../../context.js";
import { unless } from "../../optional-answer.js";
import { findCurrentStack } from "../current-stack.js";
import type { DeployFlags } from "../deploy-flags.js";
import type { ProjectFlags } from "../file-flags.js";
import { Attempt, type AttemptFacts } from "./attempts.js";
import { reportEarlyFailure } from "./lease.js";

interface DeployLine {
  /** The name that the command line gives to the stack. */
  readonly stackName: string | undefined;
  readonly flags: DeployFlags & ProjectFlags;
}

/**
 * Runs a command that deploys. This machine remembers its failure. So does the cluster if it can be reached,
 * because a pipeline may roll back from another machine.
 * @param deploy gets no attempt for `--plan`
 */
export async function withRollbackGuard(
  context: CommandContext,
  { flags, stackName }: DeployLine,
  deploy: (attempt: Attempt | undefined) => Promise<void>,
): Promise<void> {
  if (flags.plan === true) {
    await deploy(undefined);
    return;
  }
  const attempt = new Attempt(context);
  await attempt.update({ stacks: stackName === undefined ? [] : [stackName] });
  try {
    await deploy(attempt);
  } catch (error) {
    if (attempt.hasLease) {
      await attempt.fail();
      throw error;
    }
    // The name on the command line may be the mistake, so the directory's own stack counts too.
    const stacks = [stackName, stackOfDirectory(context, flags)].filter(
      (stack) => stack !== undefined,
    );
    await attempt.update({ stacks });
    await attempt.fail();
    if (stacks[0] !== undefined && !(error instanceof UnavailableError))
      await unless("failed", reportEarlyFailure(context, stacks[0]));
    throw error;
  }
  // After Ctrl-C the command exits with an error, although its release may be good.
  await (context.interrupted.aborted ? attempt.fail() : attempt.succeed());
}

/** Whether the stack's newest release is what a rollback after this attempt is meant to take back, or its undo. */
export function hasLeftFailure({ release: number }: AttemptFacts, newest: Release): boolean {
  if (number === undefined) return false;
  if (newest.UndoOf === number) return true;
  return newest.Number === number && ["failed", "interrupted", "canaries"].includes(newest.Outcome);
}

function stackOfDirectory(
  context: CommandContext,
  { "project-name": _named, ...flags }: ProjectFlags,
): string | undefined {
  // The standard input cannot be read twice.
  if (flags["compose-file"]?.includes("-")) return undefined;
  try {
    return findCurrentStack(context, flags);
  } catch (error) {
    if (error instanceof ClusterError) return undefined;
    throw error;
  }
}
