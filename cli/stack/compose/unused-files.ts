/** Removes the shipped files of a stack to which no rollback can return. */
import { SHIPPED_LABEL } from "../../../shared/model/secret.js";
import { type CommandContext, printLine } from "../../context.js";
import { unless } from "../../optional-answer.js";
import { removeObjects } from "../remove-objects.js";
import { ofStack } from "../stack-objects.js";

/** A failure is printed, and the next deployment tries again. */
export async function removeUnusedFiles(context: CommandContext, stack: string): Promise<void> {
  const { client, stderr } = context;
  const [releases, secret, config] = await Promise.all([
    unless("missing", client.request("GET /skep/v1/stacks/:id/releases", { id: stack })),
    client.request("GET /secrets", ofStack(stack)),
    client.request("GET /configs", ofStack(stack)),
  ]);
  const used = new Set<string | undefined>(
    releases?.flatMap(({ Files }) => Files.map(({ ID }) => ID)),
  );
  const stored = { secret, config };
  if ([...secret, ...config].every(({ Spec }) => Spec.Labels?.[SHIPPED_LABEL] === undefined))
    return;
  for (const { ID } of await client.request("GET /services", ofStack(stack))) {
    const revisions = await client.request("GET /skep/v1/services/:id/history", { id: ID });
    for (const {
      TaskTemplate: { ContainerSpec },
    } of revisions) {
      for (const { SecretID } of ContainerSpec?.Secrets ?? []) used.add(SecretID);
      for (const { ConfigID } of ContainerSpec?.Configs ?? []) used.add(ConfigID);
    }
  }
  for (const kind of ["secret", "config"] as const) {
    const unused = stored[kind]
      .filter(({ ID, Spec }) => Spec.Labels?.[SHIPPED_LABEL] !== undefined && !used.has(ID))
      .map(({ ID: id, Spec }) => ({ id, name: Spec.Name ?? id }));
    for (const failure of await removeObjects(context, kind, unused)) printLine(stderr, failure);
  }
}
