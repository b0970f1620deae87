/** Finds the deployed services of a stack by the short names that its Compose file gives them. */
import type { Service } from "../../shared/docker-api/service-spec.js";
import { shortName } from "../../shared/model/stack.js";
import type { CommandContext } from "../context.js";
import { UsageError } from "../errors.js";
import type { ProjectFlags } from "./file-flags.js";
import { scopedName } from "./specs/stack-names.js";
import { ofStack, oneOffsOf } from "./stack-objects.js";

export interface DeployedStack {
  readonly name: string;
  readonly services: readonly Service[];
  /** The temporary services of `skep run`. */
  readonly oneOffs: readonly Service[];
}

/**
 * Finds the stack that the flags name, or else the stack of the current folder.
 * @throws UsageError if the stack is not deployed
 */
export async function deployedStack(
  context: CommandContext,
  flags: ProjectFlags,
): Promise<DeployedStack> {
  const { currentStack } = await import("./current-stack.js");
  const name = currentStack(context, flags);
  const services = await context.client.request("GET /services", ofStack(name));
  const oneOffs = await context.client.request("GET /services", oneOffsOf(name));
  if (services.length + oneOffs.length > 0) return { name, services, oneOffs };
  throw new UsageError(
    `stack ${name} is not deployed: run \`skep deploy\`, or name one of \`skep stack ls\` with -p`,
  );
}

/** Finds a service by its short name, or else by its full name. */
export function findNamed(
  stack: string,
  services: readonly Service[],
  name: string,
): Service | undefined {
  const named = (full: string): Service | undefined =>
    services.find(({ Spec }) => Spec.Name === full);
  return named(scopedName(stack, name)) ?? named(name);
}

/** @returns all services if `names` is empty @throws UsageError for an unknown name */
export function selectNamed(
  stack: string,
  services: readonly Service[],
  names: readonly string[],
): readonly Service[] {
  const named = names.map((name) => requireNamed(stack, services, name));
  return names.length === 0 ? services : [...new Set(named)];
}

/** @throws UsageError with the services that the stack has */
export function requireNamed(stack: string, services: readonly Service[], name: string): Service {
  const found = findNamed(stack, services, name);
  if (found !== undefined) return found;
  const others = services.map(({ Spec }) => shortName(stack, Spec.Name)).sort();
  throw new UsageError(
    `stack ${stack} has no service ${name} (it has ${others.join(", ") || "none"})`,
  );
}
