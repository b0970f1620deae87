/** The last output of a failed task, as commands print it and releases store it. */
import type { ContainerSpec } from "./docker-api/container-spec.js";
import { maskVariables } from "./model/mask-variables.js";
import { printable, withoutColours } from "./printable-text.js";
import { containerValuesToMask, type SecretReader } from "./secrets-to-mask.js";

export const LAST_LINES_COUNT = 10;
const LINE_CHARACTERS_MAX = 400;

interface FailedTask {
  readonly service: string;
  readonly container: ContainerSpec | undefined;
  /** Only managers can read the secrets of the container. */
  readonly state?: SecretReader;
  /** How the task ended. */
  readonly cause: string;
  readonly log: string;
}

export function formatLastLines(task: FailedTask): string[] {
  return [
    printable(maskVariables(task.cause, variablesOf(task))),
    ...maskedLines(task).map((line) => `  | ${line}`),
  ];
}

/** Pipelines and chats keep these lines, so they have the names of the task's variables in place of their values. */
export function maskedLines(task: Omit<FailedTask, "cause">): string[] {
  return maskVariables(withoutColours(task.log), variablesOf(task))
    .replaceAll("\t", "  ")
    .split(/\r?\n/)
    .filter((line) => line.trim() !== "")
    .map((line) => printable(line.slice(0, LINE_CHARACTERS_MAX)));
}

/** A variable may repeat the name of the stack or the service, which is no secret. */
function variablesOf({ container, service, state }: Omit<FailedTask, "cause">): string[] {
  return containerValuesToMask(state, container).filter(
    (entry) => !service.includes(entry.replace(/^[^=]*=/, "")),
  );
}
