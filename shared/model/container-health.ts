/** The results of a container's health check, as its engine reports them. */
import type { ContainerHealth } from "../docker-api/engine-bodies.js";
import { maskVariables, variablesToMask } from "./mask-variables.js";

/** The parts of a container's configuration that may have a password. */
export interface CheckedConfig {
  readonly Env?: readonly string[] | null;
  readonly Entrypoint?: readonly string[] | string | null | undefined;
  readonly Cmd?: readonly string[] | null;
  readonly Healthcheck?:
    | { readonly Test?: readonly string[] | null | undefined }
    | null
    | undefined;
}

export interface CheckedContainer {
  readonly Config?: CheckedConfig;
  readonly State: { readonly Health?: ContainerHealth | null | undefined };
}

/** The output becomes part of a task's status. Programs print the cause of a failure last. */
const OUTPUT_CHARACTERS_MAX = 300;

/** It is not masked yet, so it must be neither logged nor sent. */
export interface FailedCheck {
  readonly output: string;
  readonly exitCode: number;
  /** From `variablesToMask`. */
  readonly variables: readonly string[];
}

/** What the last check printed, as one line; undefined unless it has failed. */
export function failedCheck(
  container: CheckedContainer | undefined,
  secrets: readonly string[] = [],
): string | undefined {
  const check = lastFailedCheck(container);
  return check && describeFailedCheck(check, secrets);
}

export function lastFailedCheck(container: CheckedContainer | undefined): FailedCheck | undefined {
  const last = container?.State.Health?.Log?.at(-1);
  if (last === undefined || last.ExitCode === 0) return undefined;
  const { Cmd, Entrypoint, Env, Healthcheck } = container?.Config ?? {};
  const command = [Entrypoint ?? [], Cmd ?? []].flat();
  const variables = variablesToMask({ Env: [...(Env ?? [])] }, command, Healthcheck?.Test ?? []);
  return { output: last.Output, exitCode: last.ExitCode, variables };
}

/** @param secrets from `secretsToMask` */
export function describeFailedCheck(check: FailedCheck, secrets: readonly string[]): string {
  const output = endOfOutput(check.output, [...secrets, ...check.variables]);
  return output || `the check ended with status ${check.exitCode} and printed nothing`;
}

/**
 * The end of a check's output, as one line. Deployments print it and releases store it, so it has the names
 * of the task's variables in place of their values.
 */
export function endOfOutput(output: string, variables: readonly string[]): string {
  const text = maskVariables(output, variables).replace(/\s+/g, " ").trim();
  if (text.length <= OUTPUT_CHARACTERS_MAX) return text;
  return `…${Array.from(text).slice(-OUTPUT_CHARACTERS_MAX).join("")}`;
}
