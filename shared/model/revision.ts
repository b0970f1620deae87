/**
 * A revision: one version of a service's task template, stored once. A service's revisions are its
 * history. Scaling or relabelling a service creates none, unless its routes need another check.
 */
import type { EndpointPortConfig } from "../docker-api/endpoint.js";
import type { TaskSpec } from "../docker-api/task-spec.js";
import { comparableSpec } from "./comparable-spec.js";
import type { ServiceId } from "./ids.js";
import type { Forwarding, RoutePorts } from "./route-ports.js";
import { formatHash, stableHash } from "./stable-hash.js";

export interface HostPortConfig extends EndpointPortConfig {
  /** The addresses from the service's label (`bound-ports.ts`). The default is all of the host's. */
  readonly HostAddresses?: readonly string[];
}

export interface Revision {
  readonly serviceId: ServiceId;
  /** Counted from 1 per service, never reused. */
  readonly number: number;
  readonly createdAtMs: number;
  readonly template: TaskSpec;
  /** Host-published ports: the only part of the endpoint spec that affects a task's container. */
  readonly hostPorts?: readonly HostPortConfig[];
  /**
   * Set if its tasks join the ingress network: the service publishes ports in ingress mode, or has a
   * route and no other network.
   */
  readonly mesh?: "published";
  /** Its tasks are ready only while these accept connections. Earlier formats of the state lack it. */
  readonly routePorts?: RoutePorts;
  /** The ports that were last routed to the revisions without `routePorts`, whose tasks may still run. */
  readonly earlierRoutePorts?: RoutePorts;
  /**
   * The forwarded headers of its readiness path. Revisions up to release 0.4.0 send none, because their
   * tasks may pass the check only without them. It is not part of the hash, so an upgrade replaces no task.
   */
  readonly readyForwarding?: Forwarding;
  /**
   * `User-Agent` of the client that created it; absent if the cluster did or the client sent none.
   */
  readonly by?: string;
  /** The earlier revision whose template a rollback restored. */
  readonly rollbackOf?: number;
  /**
   * `revisionHash`, 16 hexadecimal digits. Revisions with different hashes can still have the same
   * effect.
   */
  readonly hash: string;
}

/**
 * The hash of everything in a revision that affects its tasks. An absent and an empty list of host
 * ports give the same hash.
 */
export function revisionHash(
  template: TaskSpec,
  hostPorts: readonly EndpointPortConfig[] = [],
  mesh?: Revision["mesh"],
  routePorts?: RoutePorts,
): string {
  const hashed = {
    template,
    ...(hostPorts.length > 0 && { hostPorts }),
    ...(mesh !== undefined && { mesh }),
    // The order counts, because a check sends the first name.
    ...(routePorts !== undefined && { routePorts: Object.entries(routePorts) }),
  };
  return formatHash(stableHash(hashed));
}

/** This hash is the same for revisions that differ only in their placement. */
export function hashWithoutPlacement({ template, hostPorts, mesh, routePorts }: Revision): string {
  const { Placement: _, ...rest } = template;
  return comparableHash({ rest, hostPorts, mesh, routePorts: Object.entries(routePorts ?? {}) });
}

export type RevisionDifference = "none" | "placement" | "container";

/**
 * Compares revisions by their effect, however a client has spelled them. Every part of Skep takes
 * its meaning of "unchanged" from here.
 */
export function compareRevisions(
  first: Revision | undefined,
  other: Revision | undefined,
): RevisionDifference {
  if (first?.hash === other?.hash) return "none";
  if (first === undefined || other === undefined) return "container";
  if (hashWithoutPlacement(first) !== hashWithoutPlacement(other)) return "container";
  const placementHash = ({ template }: Revision): string =>
    comparableHash({ Placement: template.Placement });
  return placementHash(first) === placementHash(other) ? "none" : "placement";
}

function comparableHash(value: object): string {
  return formatHash(stableHash(comparableSpec(value)));
}

/** Number of unused revisions kept: enough to roll back to last month's, few enough to list. */
export const REVISIONS_KEPT = 25;
