/** The last output of a failed task, as commands print it and releases store it. */
import type { ContainerSpec } from "./docker-api/container-spec.js";
import type { SecretId } from "./model/ids.js";
import { maskVariables, variablesToMask } from "./model/mask-variables.js";
import type { Secret } from "./model/secret.js";
import { printable, withoutColours } from "./printable-text.js";

export const LAST_LINES_COUNT = 10;
const LINE_CHARACTERS_MAX = 400;

interface FailedTask {
  readonly service: string;
  readonly container: ContainerSpec | undefined;
  /** Only managers can read the secrets of the container. */
  readonly state?: { secret(id: SecretId): Secret | undefined };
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
function variablesOf(task: Omit<FailedTask, "cause">): string[] {
  return [...secretsOf(task), ...variablesToMask(task.container)].filter(
    (entry) => !task.service.includes(entry.replace(/^[^=]*=/, "")),
  );
}

/** A secret is masked as a variable without a name. It may also be a file of variables. */
function secretsOf({ container, state }: Omit<FailedTask, "cause">): string[] {
  return (container?.Secrets ?? []).flatMap(({ SecretID }) => {
    const text = Buffer.from(state?.secret(SecretID as SecretId)?.data ?? "", "base64").toString();
    const values = text.match(/(?<=^\w{1,100}=).{8,}/gm) ?? [];
    return [text.trim(), ...values].map((value) => `=${value}`);
  });
}
