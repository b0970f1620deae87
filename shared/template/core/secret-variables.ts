/** Finds the variables that get the value of a secret, as in `PASSWORD={{secret "password"}}`. */
import type { ContainerSpec } from "../../docker-api/container-spec.js";
import { tokensIn } from "./tokens.js";

/** Earlier agents reject such a task, and earlier managers show the values in a container's inspection. */
export const SECRET_VARIABLES_FORMAT = 11;

/** The label of a task's container that lists these variables, separated by `=`, which no name contains. */
export const SECRET_VARIABLES_LABEL = "skep.secret-variables";

/** @returns the names of the variables */
export function secretVariables({ Env = [] }: ContainerSpec = {}): string[] {
  return Env.filter(usesSecret).map((entry) => entry.slice(0, entry.indexOf("=")));
}

function usesSecret(entry: string): boolean {
  const split = entry.indexOf("=");
  if (split < 0 || !entry.includes("{{")) return false;
  return tokensIn(entry.slice(split + 1)).some(
    ({ kind, text }) => kind === "name" && text === "secret",
  );
}
