/** Finds the services that a deployment leaves running although its files do not deploy them. */
import type { WantedRelease } from "../../shared/docker-api/deployment.js";
import type { Service } from "../../shared/docker-api/service-spec.js";
import { serviceName } from "../../shared/model/service.js";
import { shortName } from "../../shared/model/stack.js";
import type { ReadStack } from "./wanted-release.js";

export interface Orphan {
  readonly name: string;
  /** The files still have the service, but with profiles that are not active. */
  readonly hasProfile: boolean;
}

/** @param existing the services of the stack */
export function findOrphans(
  { project, stack }: ReadStack,
  wanted: WantedRelease,
  existing: readonly Service[],
): Orphan[] {
  if (wanted.Prune === true) return [];
  const wantedNames = new Set(wanted.Services.map(({ Spec }) => serviceName(Spec)));
  return existing
    .map(({ Spec }) => serviceName(Spec))
    .filter((name) => !wantedNames.has(name))
    .filter((name) => project.leftOut?.includes(shortName(stack.name, name)) !== true)
    .sort()
    .map((name) => ({
      name,
      hasProfile: project.serviceKeys.includes(shortName(stack.name, name)),
    }));
}

export function orphanWarning({ hasProfile, name }: Orphan): string {
  const cause = hasProfile
    ? "none of its profiles is active. To update it, deploy with --profile"
    : "it is not in the files";
  return `WARNING: ${name} keeps its old code, because ${cause}. To remove it, deploy with --prune, or run \`skep service rm ${name}\`.`;
}
