/** Turns a line of a backup policy into a command for a container of the policy's service. */
import type { TaskSpec } from "../../../../shared/docker-api/task-spec.js";
import { containerValuesToMask } from "../../../../shared/secrets-to-mask.js";
import type { ContainerCommand } from "../../../dispatcher/node-access/tunnels/container-commands.js";
import type { StoreView } from "../../../store/core/view.js";
import { shellCommand } from "./core/shell-command.js";

export interface PolicyLine {
  /** The name of the command in messages. */
  readonly title: string;
  readonly line: string;
  /** The template of the task in which the command runs. */
  readonly template: TaskSpec;
}

/** Errors of the command quote neither the task's secrets and variables, nor a password in the line. */
export function policyCommand(
  view: StoreView,
  { line, template, title }: PolicyLine,
): ContainerCommand {
  return {
    title,
    command: shellCommand(line),
    variables: containerValuesToMask(view, template.ContainerSpec, [line]),
  };
}
