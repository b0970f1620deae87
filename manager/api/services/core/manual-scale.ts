/** Decides whether a client scales a service by hand, if a feature otherwise chooses its number of replicas. */
import { SECOND_MS } from "../../../../shared/core/time.js";
import type { ServiceFrame } from "../../../../shared/docker-api/service-spec.js";
import { comparableSpec } from "../../../../shared/model/comparable-spec.js";
import { replicaCount, withReplicas } from "../../../../shared/model/scaling.js";
import type { Service } from "../../../../shared/model/service.js";
import { canonicalText } from "../../../../shared/model/stable-hash.js";

/** A command line reads a spec and writes it back within this time, also over a slow connection. */
const READ_TO_WRITE_MS = 10 * SECOND_MS;

/**
 * Whether a client scales the service by hand. In any other update, the number in the spec is only what the
 * client has read or what its file says, and the load may have changed since.
 */
export function changesOnlyReplicas(frame: ServiceFrame, present: ServiceFrame): boolean {
  const otherwise = withReplicas(frame, replicaCount(present));
  return canonicalText(comparableSpec(otherwise)) === canonicalText(comparableSpec(present));
}

/**
 * Whether a number may only be what Docker's command line has read before the autoscaler changed it. That
 * client sends the same spec for an empty update as for `service scale`, and cannot send `keepReplicas`.
 */
export function mayBeOutdated(
  { scaling }: Service,
  request: { readonly replicas: number; readonly atMs: number; readonly by: string | undefined },
): boolean {
  if (request.by?.startsWith("Docker-Client/") !== true) return false;
  return (scaling?.changes ?? []).some(
    ({ atMs, from }) => from === request.replicas && request.atMs - atMs < READ_TO_WRITE_MS,
  );
}
