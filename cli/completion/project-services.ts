/** The short names of a project's services, for completion. */
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { shortName } from "../../shared/model/stack.js";
import { printable } from "../../shared/printable-text.js";
import type { CommandContext } from "../context.js";
import { entryOf } from "../stacks/core/yaml-tree.js";
import { readProject } from "../stacks/read-project.js";
import { namesFromDaemon } from "./names.js";

/**
 * Reads the names from the Compose file unless a stack is named. That needs no connection, and also
 * finds the services of inactive profiles.
 */
export async function projectServices(
  context: CommandContext,
  { file, stack }: { readonly file: string | undefined; readonly stack: string | undefined },
): Promise<readonly string[]> {
  if (stack !== undefined) {
    const names = await namesFromDaemon(context.client, context.clock, "service");
    return names
      .filter((name) => shortName(stack, name) !== name)
      .map((name) => shortName(stack, name));
  }
  if (file === "-") return [];
  const silent = { ...context, stderr: { write: (): void => undefined } };
  const flags = { profile: ["*"], ...(file !== undefined && { "compose-file": [file] }) };
  const reading = {
    stackName: undefined,
    dialect: "compose",
    interpolation: "keep-variables",
  } as const;
  try {
    const services = entryOf(readProject(silent, flags, reading).root, "services");
    const names = services?.kind === "map" ? [...services.entries.keys()] : [];
    return names.filter((name) => name === printable(name));
  } catch (error) {
    if (error instanceof ClusterError) return [];
    throw error;
  }
}
