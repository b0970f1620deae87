/**
 * The node description that the agent reports: the engine's, with the overrides of the daemon's
 * configuration.
 */
import type {
  DirectoryUse,
  DiskDescription,
  NodeDescription,
  PortsDescription,
  ReleaseDescription,
  ReportedVolumes,
} from "../../../shared/docker-api/node-spec.js";
import type { PoolDescription } from "../../../shared/docker-api/pool.js";
import type { GenericResource } from "../../../shared/docker-api/resources.js";
import type { TLSInfo } from "../../../shared/docker-api/tls-info.js";

export interface DescriptionOverrides {
  /** Default: the engine's host name. */
  readonly hostname?: string;
  /** Replace the engine's generic resources of the same kind. */
  readonly generics?: readonly GenericResource[];
  /** The release of Skep that runs on this host. */
  readonly release?: ReleaseDescription;
  /** The disks that are short of space; undefined if none is. */
  readonly disk?: DiskDescription | undefined;
  readonly rebootDueSince?: string | undefined;
  readonly pool?: PoolDescription | undefined;
  readonly replications?: NodeDescription["Replications"];
  readonly ports?: PortsDescription | undefined;
  readonly volumes?: ReportedVolumes | undefined;
  readonly directoryUses?: readonly DirectoryUse[];
  /** The description of this host's certificate. */
  readonly tls?: TLSInfo | undefined;
}

export function overrideDescription(
  described: NodeDescription,
  {
    directoryUses = [],
    disk,
    hostname,
    generics = [],
    pool,
    ports,
    rebootDueSince,
    release,
    replications,
    tls,
    volumes,
  }: DescriptionOverrides,
): NodeDescription {
  return {
    ...withGenerics(described, generics),
    ...(hostname !== undefined && { Hostname: hostname }),
    ...(release !== undefined && { Release: release }),
    ...(disk !== undefined && { Disk: disk }),
    ...(rebootDueSince !== undefined && { RebootDueSince: rebootDueSince }),
    ...(ports !== undefined && { Ports: ports }),
    ...(pool !== undefined && { Pool: pool }),
    ...(replications !== undefined && { Replications: replications }),
    ...volumes,
    ...(directoryUses.length > 0 && { DirectoryUses: [...directoryUses] }),
    ...(tls !== undefined && { TLSInfo: tls }),
  };
}

function withGenerics(
  described: NodeDescription,
  overrides: readonly GenericResource[],
): NodeDescription {
  if (overrides.length === 0) return described;
  const known = new Set(overrides.map(kindOf));
  const others = described.Resources?.GenericResources ?? [];
  const generics = [...overrides, ...others.filter((resource) => !known.has(kindOf(resource)))];
  return { ...described, Resources: { ...described.Resources, GenericResources: generics } };
}

function kindOf({ NamedResourceSpec, DiscreteResourceSpec }: GenericResource): string {
  return NamedResourceSpec?.Kind ?? DiscreteResourceSpec?.Kind ?? "";
}
