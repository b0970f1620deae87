/** Finds the deployed services of a stack by the short names that its Compose file gives them. */
import type { Service } from "../../shared/docker-api/service-spec.js";
import { shortName } from "../../shared/model/stack.js";
import type { CommandContext } from "../context.js";
import { UsageError } from "../errors.js";
import type { ProjectFlags } from "./project-flags.js";
import { scopedName } from "./specs/stack-names.js";
import { ofStack, oneOffsOf } from "./stack-objects.js";

export interface DeployedStack {
  readonly name: string;
  readonly services: readonly Service[];
  /** The temporary services of `skep run`. */
  readonly oneOffs: readonly Service[];
}

/** The stack of the current folder, or that of the flags. @throws UsageError it is not deployed */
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

/** The full name is accepted too. */
export function findNamed(
  stack: string,
  services: readonly Service[],
  name: string,
): Service | undefined {
  const named = (full: string): Service | undefined =>
    services.find(({ Spec }) => Spec.Name === full);
  return named(scopedName(stack, name)) ?? named(name);
}

/** @returns all of them if there are no names @throws UsageError */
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
