/**
 * The requirements of a revision's tasks, computed once per revision: reservations, host ports, and
 * node constraints. `requirement` identifies the part that depends on the node class only, so that
 * services with the same requirement share one cached result.
 */
import type { Platform } from "../../../shared/docker-api/platform.js";
import { type Constraint, parseConstraints } from "../../../shared/model/constraint.js";
import {
  type ContainerOptions,
  containerOptions,
} from "../../../shared/model/container-options.js";
import { type GenericDemand, genericDemand } from "../../../shared/model/generic-resources.js";
import {
  isOnNetwork,
  type Network,
  requiredNetworkPlugins,
} from "../../../shared/model/network.js";
import type { Node } from "../../../shared/model/node.js";
import { isOneOff } from "../../../shared/model/one-off.js";
import { platformsOf } from "../../../shared/model/platform.js";
import { portKey } from "../../../shared/model/port-key.js";
import {
  fits,
  NO_RESOURCES,
  reservationOf,
  type Resources,
} from "../../../shared/model/resources.js";
import type { Revision } from "../../../shared/model/revision.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import { parseStoreReference } from "../../../shared/model/stored-image.js";
import { secretVariables } from "../../../shared/template/core/secret-variables.js";

export type Feature =
  | "secrets"
  | "secrets in variables"
  | "configs"
  | "encrypted networks"
  | "images of the cluster"
  | "one-off tasks"
  | "address jobs";

export interface Demand {
  /** No reservations and no host ports: resources need not be checked. */
  readonly isFree: boolean;
  readonly resources: Resources;
  readonly generics: readonly GenericDemand[];
  /** `8080/tcp`: host ports that a task binds on its node. */
  readonly hostPorts: readonly string[];
  /** Constraints with the same result for all nodes of a class. */
  readonly classConstraints: readonly Constraint[];
  /** Constraints on attributes of a single node: id, hostname, address. */
  readonly nodeConstraints: readonly Constraint[];
  /** Supported platforms; empty: any. */
  readonly platforms: readonly Platform[];
  /** Drivers of the task's overlay networks, which the node must have. */
  readonly networkPlugins: readonly string[];
  /** What the node's release must support; only features that release 0.1.0 lacks. */
  readonly features: readonly Feature[];
  readonly options: ContainerOptions;
  /** Labels to spread over, outermost first: `node.labels.zone`. */
  readonly spreadOver: readonly string[];
  /** The most tasks of the service that one node may have; 0 means no limit. */
  readonly maxPerNode: number;
  /**
   * The volumes that the task must create on the node, because it cannot share them with another
   * member.
   */
  readonly newVolumesOn?: (node: Node) => readonly string[];
  /** The directories of the task that are on network file systems, which the node must have mounted. */
  readonly networkDirectories?: readonly string[];
  /** The helpers of backups go to the volume, also on a node that is drained, paused or full. */
  readonly purpose?: "backup";
  /** This key is equal for demands that accept the same node classes. */
  readonly requirement: string;
}

/**
 * Keys with a different value on each node: as part of the class they would give each node a class
 * of its own.
 */
const NODE_KEYS: ReadonlySet<string> = new Set(["node.id", "node.hostname", "node.ip"]);

/** @param encrypted all encrypted networks of the cluster */
export function demandOf(revision: Revision, encrypted: readonly Network[]): Demand {
  const placement = revision.template.Placement ?? {};
  // The API has validated the constraints, so parsing cannot fail.
  const constraints = parseConstraints(placement.Constraints ?? []);
  const classConstraints = constraints.filter((constraint) => !NODE_KEYS.has(constraint.key));
  const platforms = platformsOf(revision.template).filter(
    (platform) => platform.OS ?? platform.Architecture,
  );
  const networkPlugins = requiredNetworkPlugins(revision);
  const features = requiredFeatures(revision, encrypted);
  const options = containerOptions(revision.template.ContainerSpec);
  const resources = reservationOf(revision.template);
  const hostPorts = hostPortsOf(revision);
  const generics = genericDemand(revision.template);
  return {
    isFree: fits(resources, NO_RESOURCES) && hostPorts.length + generics.length === 0,
    resources,
    generics,
    hostPorts,
    classConstraints,
    nodeConstraints: constraints.filter((constraint) => NODE_KEYS.has(constraint.key)),
    platforms,
    networkPlugins,
    features,
    options,
    spreadOver: (placement.Preferences ?? [])
      .map(({ Spread }) => Spread?.SpreadDescriptor)
      .filter((label) => label !== undefined),
    maxPerNode: placement.MaxReplicas ?? 0,
    requirement: requirementOf({ classConstraints, platforms, networkPlugins, features, options }),
  };
}

export function asBackupHelper(demand: Demand): Demand {
  return { ...demand, purpose: "backup", requirement: `backup ${demand.requirement}` };
}

/** An agent of an earlier release would start its task without the addresses. */
export function asAddressJob(demand: Demand): Demand {
  const features: readonly Feature[] = [...demand.features, "address jobs"];
  return { ...demand, features, requirement: `address job ${demand.requirement}` };
}

function requiredFeatures(revision: Revision, encrypted: readonly Network[]): readonly Feature[] {
  const container = revision.template.ContainerSpec;
  const { Configs = [], Image = "", Secrets = [] } = container ?? {};
  const features: Feature[] = [];
  if (parseStoreReference(Image) !== undefined) features.push("images of the cluster");
  if (Secrets.length > 0) features.push("secrets");
  if (secretVariables(container).length > 0) features.push("secrets in variables");
  if (Configs.length > 0) features.push("configs");
  if (isOneOff(container)) features.push("one-off tasks");
  if (isOnNetwork(revision, encrypted)) features.push("encrypted networks");
  return features;
}

/** `8080/tcp` for each port that tasks of the revision bind on their host. */
export function hostPortsOf({ hostPorts = [] }: Revision): readonly string[] {
  return hostPorts
    .filter((port) => (port.PublishedPort ?? 0) !== 0)
    .map((port) => portKey(port.PublishedPort, port.Protocol));
}

function requirementOf(
  requirements: Pick<
    Demand,
    "classConstraints" | "platforms" | "networkPlugins" | "features" | "options"
  >,
): string {
  // Fast path: most services have no requirements.
  if (Object.values(requirements).every((requirement) => Object.keys(requirement).length === 0))
    return "";
  return canonicalText(requirements);
}
