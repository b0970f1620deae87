/** The time that `--at` or `--before-release` names. */
import type { BackupStatus } from "../../../shared/docker-api/backups.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { type CommandContext, printLine } from "../../context.js";
import { UsageError } from "../../errors.js";
import { type FlagSet, type FlagValues, text } from "../../flags/flag.js";
import { findReleases } from "../../stacks/releases/find-releases.js";
import { announceTime, timeOfAtFlag } from "../swarm/restore-time.js";

export const TIME_FLAGS = {
  at: text('Use the data up to this time, such as 14:32:07, "yesterday 9pm" or "10 minutes ago"'),
  "before-release": text(
    "Use the data up to the start of this release of the stack, or of the last",
  ),
} satisfies FlagSet;

/**
 * @returns the time in RFC 3339, or undefined without these flags
 * @throws UsageError, BadValueError
 */
export async function chosenTime(
  context: CommandContext,
  { at, "before-release": release }: FlagValues<typeof TIME_FLAGS>,
  volume: BackupStatus | undefined,
): Promise<string | undefined> {
  if (at !== undefined && release !== undefined)
    throw new UsageError("--at and --before-release are mutually exclusive");
  if (at !== undefined) return await timeOfAtFlag(context, at);
  if (release === undefined) return undefined;
  return await announceTime(context, await startOfRelease(context, volume, release));
}

async function startOfRelease(
  { client, stderr }: CommandContext,
  { ServiceID: id }: Partial<BackupStatus> = {},
  wanted: string,
): Promise<number> {
  const service = id === undefined ? undefined : await client.request("GET /services/:id", { id });
  const stack = service?.Spec.Labels?.[STACK_LABEL];
  if (stack === undefined)
    throw new UsageError(
      "--before-release needs a volume whose policy is that of a stack's service",
    );
  const releases = await findReleases(client, stack);
  // `last` skips a release that Skep only found running, because nobody deployed it, and an undo,
  // because that comes after the release that did the harm.
  const release =
    wanted === "last"
      ? releases.findLast(({ Outcome, UndoOf }) => Outcome !== "found" && UndoOf === undefined)
      : releases.find((candidate) => String(candidate.Number) === wanted);
  if (release === undefined)
    throw new UsageError(
      `stack ${stack} has no release ${wanted}: give a number of \`skep history -p ${stack}\`, or "last"`,
    );
  printLine(stderr, `Going back to the start of release ${release.Number} of ${stack}`);
  return Date.parse(release.StartedAt);
}
