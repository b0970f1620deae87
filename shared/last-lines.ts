/** The last output of a failed task, as commands print it and releases store it. */
import type { ContainerSpec } from "./docker-api/container-spec.js";
import { maskVariables, variablesToMask } from "./model/mask-variables.js";
import { printable, withoutColours } from "./printable-text.js";

export const LAST_LINES_COUNT = 10;
const LINE_CHARACTERS_MAX = 400;

interface FailedTask {
  readonly service: string;
  readonly container: ContainerSpec | undefined;
  /** How the task ended. */
  readonly cause: string;
  readonly log: string;
}

/** Pipelines keep these lines, so they have the names of the task's variables in place of their values. */
export function formatLastLines({ cause, container, log, service }: FailedTask): string[] {
  // A variable may repeat the name of the stack or the service.
  const variables = variablesToMask(container).filter(
    (entry) => !service.includes(entry.replace(/^[^=]*=/, "")),
  );
  const lines = maskVariables(withoutColours(log), variables)
    .replaceAll("\t", "  ")
    .split(/\r?\n/)
    .filter((line) => line.trim() !== "");
  return [
    printable(maskVariables(cause, variables)),
    ...lines.map((line) => `  | ${printable(line.slice(0, LINE_CHARACTERS_MAX))}`),
  ];
}
