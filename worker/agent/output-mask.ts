/** Takes a task's passwords out of the output of its checks, which becomes part of the task's status. */
import { maskVariables } from "../../shared/model/mask-variables.js";
import { secretsToMask } from "../../shared/secrets-to-mask.js";
import type { Assignment } from "./core/apply-assignments.js";

const WITHHELD = "(the output is hidden, because the node could not search it for secrets yet)";

/**
 * An agent does not store secrets. After a restart it shows no output until a manager has sent them again.
 * @param variables from `variablesToMask`
 */
export function maskOutput(
  output: string,
  variables: readonly string[],
  assignment: Assignment | undefined,
): string {
  const known = assignment?.dependencies?.secrets ?? [];
  const used = assignment?.template?.template.ContainerSpec?.Secrets ?? [];
  if (known.length < used.length && output.trim() !== "") return WITHHELD;
  return maskVariables(output, [...secretsToMask(known), ...variables]);
}
