/** Keeps `skep deploy` from creating a second stack of a project, with empty volumes, by mistake. */
import { ClusterError } from "../../shared/errors/cluster-error.js";
import { STACK_LABEL } from "../../shared/model/stack.js";
import { type CommandContext, printLine } from "../context.js";
import { UsageError } from "../errors.js";
import { filterQuery } from "../flags/filter.js";
import { findCurrentStack } from "./current-stack.js";
import type { FileFlags } from "./file-flags.js";
import type { Project } from "./project.js";
import { scopedName } from "./specs/stack-names.js";
import { ofStack } from "./stack-objects.js";

/**
 * In `docker compose up nginx` the argument is a service, but in `skep deploy nginx` it is the stack.
 * @param project the project, named after the argument
 * @throws UsageError if the argument names a service and would deploy the project a second time
 */
export async function checkStackName(
  context: CommandContext,
  project: Project,
  flags: FileFlags,
): Promise<void> {
  const { client, stderr } = context;
  const { name, serviceKeys } = project;
  if (!serviceKeys.some((key) => name === key || name.endsWith(`_${key}`))) return;
  const query = { filters: filterQuery({ label: [STACK_LABEL] }) };
  const specs = (await client.request("GET /services", { query })).map(({ Spec }) => Spec);
  const stacks = new Set(
    specs.map(({ Labels }) => Labels?.[STACK_LABEL]).filter((found) => found !== undefined),
  );
  if (stacks.has(name)) return;
  const names = new Set(specs.map(({ Name }) => Name));
  if (!serviceKeys.includes(name) && !names.has(name)) return;
  // The standard input cannot be read twice.
  const ownName = flags["compose-file"]?.includes("-")
    ? ""
    : (findCurrentStack(context, flags) ?? "");
  if (name === ownName) return;
  const hasProject = (stack: string): boolean =>
    [...(project.model.services?.keys() ?? [])].every((key) => names.has(scopedName(stack, key)));
  const first = stacks.has(ownName) ? ownName : [...stacks].find(hasProject);
  const problem = `${name} is a service of this project, but the argument names the stack`;
  if (first === undefined) {
    printLine(stderr, `WARNING: ${problem}: all services are deployed, as the new stack ${name}`);
    return;
  }
  throw new UsageError(
    [
      `${problem}:`,
      `to update what has changed in the stack ${first}, run: skep deploy${first === ownName ? "" : ` ${first}`}`,
      `to create a second stack, run: skep deploy -p ${name}`,
    ].join("\n  "),
  );
}

/**
 * A project has the name of its first file's folder, so `COMPOSE_FILE` can rename one that is deployed.
 * @throws UsageError if `COMPOSE_FILE` alone would cause a second stack to be created
 */
export async function checkRenamedStack(
  context: CommandContext,
  { model, name, variables }: Project,
  flags: FileFlags,
): Promise<void> {
  if (flags["compose-file"] !== undefined || !variables.get("COMPOSE_FILE")) return;
  const exists = async (stack: string): Promise<boolean> =>
    (await context.client.request("GET /services", ofStack(stack))).length > 0;
  const usual = stackOfDefaultFile(context, flags);
  if (usual === undefined || usual === name || !(await exists(usual))) return;
  const problem = `COMPOSE_FILE makes this the stack ${name}, and not ${usual}, which has its own volumes`;
  if (model.name !== undefined || (await exists(name))) {
    printLine(context.stderr, `WARNING: ${problem}`);
    return;
  }
  throw new UsageError(
    [
      `${problem}:`,
      `to update the stack ${usual}, set COMPOSE_PROJECT_NAME=${usual}`,
      `to create a second stack, run: skep deploy -p ${name}`,
    ].join("\n  "),
  );
}

function stackOfDefaultFile(context: CommandContext, flags: FileFlags): string | undefined {
  try {
    return findCurrentStack({ ...context, env: { ...context.env, COMPOSE_FILE: "" } }, flags);
  } catch (error) {
    // The errors of a file that is not deployed do not matter.
    if (error instanceof ClusterError) return undefined;
    throw error;
  }
}
