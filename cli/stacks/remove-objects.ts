/** Removes objects of a stack; a failure does not stop the remaining ones. */
import { type CommandContext, printLine } from "../context.js";
import { collectFailures } from "../operations/for-each.js";

interface RemovedObject {
  readonly id: string;
  readonly name: string;
}

/** @returns a message per failure */
export async function removeObjects(
  { client, stdout }: CommandContext,
  kind: "service" | "network" | "secret" | "config",
  objects: readonly RemovedObject[],
): Promise<string[]> {
  const sorted = objects.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const failures = await collectFailures(sorted, async ({ id, name }) => {
    printLine(stdout, `Removing ${kind} ${name}`);
    await client.request(`DELETE /${kind}s/:id`, { id });
  });
  return failures.map(({ item, message }) => `Failed to remove ${kind} ${item.name}: ${message}`);
}
