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

/** A failed health check. Its output is not masked yet, so it must be neither logged nor sent. */
export interface FailedCheck {
  readonly output: string;
  readonly exitCode: number;
  /** The values to mask in the output, as `variablesToMask` gives them. */
  readonly variables: readonly string[];
}

/** What the last check printed, as one line; undefined unless it has failed. */
export function failedCheck(
  container: CheckedContainer | undefined,
  secrets: readonly string[] = [],
): string | undefined {
  const check = lastFailedCheck(container);
  if (check === undefined) return undefined;
  const output = maskVariables(check.output, [...secrets, ...check.variables]);
  return describeFailedCheck(check.exitCode, output);
}

export function lastFailedCheck(container: CheckedContainer | undefined): FailedCheck | undefined {
  const last = container?.State.Health?.Log?.at(-1);
  if (last === undefined || last.ExitCode === 0) return undefined;
  const { Cmd, Entrypoint, Env, Healthcheck } = container?.Config ?? {};
  const command = [Entrypoint ?? [], Cmd ?? []].flat();
  const variables = variablesToMask({ Env: [...(Env ?? [])] }, command, Healthcheck?.Test ?? []);
  return { output: last.Output, exitCode: last.ExitCode, variables };
}

export function describeFailedCheck(exitCode: number, maskedOutput: string): string {
  return endOfOutput(maskedOutput) || `the check ended with status ${exitCode} and printed nothing`;
}

/** The end of a check's output, as one line. The caller masks first, because the cut could split a password. */
export function endOfOutput(maskedOutput: string): string {
  const text = maskedOutput.replace(/\s+/g, " ").trim();
  if (text.length <= OUTPUT_CHARACTERS_MAX) return text;
  return `…${Array.from(text).slice(-OUTPUT_CHARACTERS_MAX).join("")}`;
}
