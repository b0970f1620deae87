/** Keeps `skep deploy || skep rollback` from taking back a release that the failed command has not made. */
import type { Release } from "../../../shared/docker-api/release.js";
import { ClusterError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { CommandContext } from "../../context.js";
import { chosenContext, overridingAddress } from "../../daemon/contexts.js";
import { parseLeniently } from "../../flags/parse-line.js";
import { unless } from "../../optional-answer.js";
import { findCurrentStack } from "../current-stack.js";
import { DEPLOY_FLAGS, type DeployFlags } from "../deploy-flags.js";
import { PROJECT_FLAGS, type ProjectFlags } from "../file-flags.js";
import { Attempt, type AttemptFacts, type Machine } from "./attempts.js";
import { reportEarlyFailure } from "./lease.js";

interface DeployLine {
  /** The name that the command line gives to the stack. */
  readonly stackName: string | undefined;
  readonly flags: DeployFlags & ProjectFlags;
}

type Folder = Pick<CommandContext, "env" | "readText">;

/** The errors for which an attempt is stored already. */
const storedFailures = new WeakSet<ClusterError>();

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
  await attempt.update({
    stacks: stackName === undefined ? [] : [stackName],
    clusterId: clusterIdOfContext(context),
  });
  try {
    await deploy(attempt);
  } catch (error) {
    if (error instanceof ClusterError) storedFailures.add(error);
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
    if (error instanceof UnavailableError) throw error;
    const clusterId = await unless("failed", reportEarlyFailure(context, stacks[0]));
    if (clusterId !== undefined) await attempt.update({ clusterId });
    throw error;
  }
  // After Ctrl-C the command exits with an error, although its release may be good.
  await (context.interrupted.aborted ? attempt.fail() : attempt.succeed());
}

/**
 * Stores the attempt of a command that has failed before it could run. Its cluster stays unknown, because the
 * mistake may be in the flag that was meant to choose the cluster.
 * @param words the words after the name of the command
 */
export async function guardAfterMistypedLine(
  machine: Machine & Folder,
  words: readonly string[],
  error: ClusterError,
): Promise<void> {
  const { args, flags } = parseLeniently(words, {
    flags: { ...DEPLOY_FLAGS, ...PROJECT_FLAGS },
    flagPosition: "anywhere",
    commandPath: "",
  });
  if (storedFailures.has(error) || flags.plan === true) return;
  // A file is among the arguments after a mistyped flag, such as Compose's -f.
  const named = args.map((word) =>
    /\.ya?ml$/.test(word) ? stackOfDirectory(machine, { "compose-file": [word] }) : word,
  );
  const stacks = [flags["project-name"], ...named, stackOfDirectory(machine, flags)];
  const attempt = new Attempt(machine);
  await attempt.update({ stacks: stacks.filter((stack) => stack !== undefined) });
  await attempt.fail();
}

/** Whether the stack's newest release is what a rollback after this attempt is meant to take back, or its undo. */
export function hasLeftFailure({ release: number }: AttemptFacts, newest: Release): boolean {
  if (number === undefined) return false;
  if (newest.UndoOf === number) return true;
  return newest.Number === number && ["failed", "interrupted", "canaries"].includes(newest.Outcome);
}

/** A context has the id of its cluster even while no manager answers. */
function clusterIdOfContext({ choice, env }: CommandContext): string | undefined {
  if (overridingAddress(choice, env) !== undefined) return undefined;
  try {
    return chosenContext(choice, env)?.clusterId;
  } catch (error) {
    if (error instanceof ClusterError) return undefined;
    throw error;
  }
}

function stackOfDirectory(
  context: Folder,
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
