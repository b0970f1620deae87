/** Finds the Git commit that a deployment records in its release and in the revisions that it creates. */
import type { CommandContext } from "../../context.js";
import { askProgram } from "../../images/programs.js";

/** @returns undefined outside a repository */
export async function commitOf(
  context: CommandContext,
  folder: string | undefined,
): Promise<string | undefined> {
  if (folder === undefined) return undefined;
  const [commit, changes] = await Promise.all([
    askProgram(context, ["git", "-C", folder, "rev-parse", "--verify", "HEAD"]),
    askProgram(context, ["git", "-C", folder, "--no-optional-locks", "status", "--porcelain", "."]),
  ]);
  return commit && (changes === "" ? commit : `${commit}-dirty`);
}
