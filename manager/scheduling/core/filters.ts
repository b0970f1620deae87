/**
 * The scheduler's filters: each accepts or rejects a node for a task, and can explain the
 * rejection. Filters that depend on the node class only are evaluated once per class.
 */
import { matchesNode } from "../../../shared/model/constraint.js";
import type { ServiceId } from "../../../shared/model/ids.js";
import {
  cannotApplyNetworks,
  describeNodeState,
  encryptionProblem,
  hasNetworkPlugin,
  nodeAvailability,
  readableFormat,
} from "../../../shared/model/node.js";
import { ONE_OFF_FORMAT } from "../../../shared/model/one-off.js";
import { missingSupport } from "../../../shared/model/option-support.js";
import { matchesPlatform } from "../../../shared/model/platform.js";
import { ADDRESS_JOB_FORMAT } from "../../../shared/model/schedule.js";
import { IMAGES_FORMAT } from "../../../shared/model/stored-image.js";
import { canReachNetwork } from "../../../shared/model/volumes/host-directories.js";
import { SECRET_VARIABLES_FORMAT } from "../../../shared/template/core/secret-variables.js";
import { reportsVolume } from "../volumes/core/volume-demands.js";
import type { Demand, Feature } from "./demand.js";
import {
  constraintFailure,
  describePlatformMismatch,
  type FilterFailure,
  type FilterName,
  genericResourceFailure,
  resourceFailure,
} from "./filter-failure.js";
import type { NodeLoad } from "./node-load.js";

interface Filter {
  readonly name: FilterName;
  readonly accepts: (node: NodeLoad, demand: Demand, service: ServiceId) => boolean;
  /** Summary for the rejected nodes: "insufficient resources on 2 nodes". */
  readonly explain: (refused: number, demand: Demand, rejected: readonly NodeLoad[]) => string;
  /** What the node is missing: "lacks 120 MiB of memory". */
  readonly failure: (node: NodeLoad, demand: Demand, service: ServiceId) => FilterFailure;
}

/** The shortfall for filters without partial matches. */
const COMPLETE = 1;

const ready: Filter = {
  name: "ready",
  accepts: ({ node }, { purpose }) =>
    node.status.state === "ready" && (nodeAvailability(node) === "active" || purpose === "backup"),
  explain: (refused) => `${nodes(refused)} not available for new tasks`,
  failure: ({ node }) => ({
    filter: "ready",
    reason: describeNodeState(node),
    shortfall: COMPLETE,
  }),
};

const disk: Filter = {
  name: "disk",
  accepts: ({ node }, { purpose }) => !node.description?.Disk?.Full || purpose === "backup",
  explain: (refused) => `disk full on ${nodes(refused)}`,
  failure: ({ node }) => ({
    filter: "disk",
    reason: `takes no new tasks: ${node.description?.Disk?.Full ?? ""}`,
    shortfall: COMPLETE,
  }),
};

const platform: Filter = {
  name: "platform",
  accepts: ({ node }, { platforms }) => matchesPlatform(node, platforms),
  explain: (refused) => `unsupported platform on ${nodes(refused)}`,
  failure: ({ node }, { platforms }) => ({
    filter: "platform",
    reason: describePlatformMismatch(node, platforms),
    shortfall: COMPLETE,
  }),
};

/** The first format of the state that has each feature. */
const FEATURE_FORMATS: Readonly<Record<Feature, number>> = {
  secrets: 2,
  "secrets in variables": SECRET_VARIABLES_FORMAT,
  configs: 2,
  "encrypted networks": 2,
  "images of the cluster": IMAGES_FORMAT,
  "one-off tasks": ONE_OFF_FORMAT,
  "address jobs": ADDRESS_JOB_FORMAT,
};

/** A node of an older release would start the task without its files, or send in the clear. */
const release: Filter = {
  name: "release",
  accepts: ({ node }, { features }) =>
    features.every((feature) => readableFormat(node) >= FEATURE_FORMATS[feature]),
  explain: (refused, { features }) =>
    `release of Skep without ${features.join(" and ")} on ${nodes(refused)}`,
  failure: ({ node }, { features }) => {
    const { Version = "the first one" } = node.description?.Release ?? {};
    const reason = `runs a release of Skep without ${features.join(" and ")} (${Version}): update it`;
    return { filter: "release", reason, shortfall: COMPLETE };
  },
};

const containerOptions: Filter = {
  name: "container options",
  accepts: (node, demand) => lackOf(node, demand) === undefined,
  explain: (refused, demand, rejected) => {
    const lacks = new Set(rejected.map((node) => lackOf(node, demand)));
    return `no ${[...lacks].sort().join(" or no ")} on ${nodes(refused)}`;
  },
  failure: (node, demand) => ({
    filter: "container options",
    reason: `has no ${lackOf(node, demand) ?? ""}`,
    shortfall: COMPLETE,
  }),
};

function lackOf({ node }: NodeLoad, { options }: Demand): string | undefined {
  return missingSupport(node.description ?? {}, options);
}

const classConstraints: Filter = {
  name: "constraints",
  accepts: ({ node }, demand) => matchesNode(demand.classConstraints, node),
  explain: (refused) => `scheduling constraints not satisfied on ${nodes(refused)}`,
  failure: ({ node }, demand) => constraintFailure(demand.classConstraints, node),
};

const nodeConstraints: Filter = {
  name: "constraints",
  accepts: ({ node }, demand) => matchesNode(demand.nodeConstraints, node),
  explain: classConstraints.explain,
  failure: ({ node }, demand) => constraintFailure(demand.nodeConstraints, node),
};

/** Tasks on an overlay network need a node with the network plugin. */
const plugins: Filter = {
  name: "network plugins",
  accepts: ({ node }, { networkPlugins }) =>
    networkPlugins.every((name) => hasNetworkPlugin(node, name)),
  explain: (refused) => `missing network plugin on ${nodes(refused)}`,
  failure: ({ node }, { networkPlugins }) => {
    const missing = networkPlugins.filter((name) => !hasNetworkPlugin(node, name));
    const reason = `lacks network plugin ${missing.join(", ")}`;
    return { filter: "network plugins", reason, shortfall: COMPLETE };
  },
};

/**
 * This filter rejects a node only for tasks that could not start there, so it does no harm when all
 * nodes have a fault.
 */
const networkFault: Filter = {
  name: "network fault",
  accepts: ({ node }, { networkPlugins }) =>
    networkPlugins.length === 0 || !cannotApplyNetworks(node),
  explain: (refused) => `network does not work on ${nodes(refused)}`,
  failure: ({ node }) => ({
    filter: "network fault",
    reason: node.description?.Network?.Fault?.Cause ?? "",
    shortfall: COMPLETE,
  }),
};

/** Tasks on an encrypted network need a node whose kernel can encrypt. */
const encryption: Filter = {
  name: "encryption",
  accepts: ({ node }, { features }) =>
    !features.includes("encrypted networks") ||
    !hasNetworkPlugin(node, "overlay") || // that filter has rejected it
    encryptionProblem(node) === undefined,
  explain: (refused) => `kernel lacks IPsec ESP on ${nodes(refused)}`,
  failure: ({ node }) => ({
    filter: "encryption",
    reason: encryptionProblem(node) ?? "",
    shortfall: COMPLETE,
  }),
};

const resources: Filter = {
  name: "resources",
  accepts: (node, demand) => node.hasRoomFor(demand.resources),
  explain: (refused) => `insufficient resources on ${nodes(refused)}`,
  failure: (node, demand) => resourceFailure(node, demand.resources),
};

const generics: Filter = {
  name: "generic resources",
  accepts: (node, demand) => node.hasGenerics(demand.generics),
  explain: (refused, demand) => {
    const kinds = demand.generics.map(({ kind }) => kind).join(", ");
    return `insufficient resources (${kinds}) on ${nodes(refused)}`;
  },
  failure: (node, demand) => genericResourceFailure(node, demand.generics),
};

const hostPorts: Filter = {
  name: "host ports",
  accepts: (node, demand) => node.portsFree(demand.hostPorts),
  explain: (refused) => `host-mode port already in use on ${nodes(refused)}`,
  failure: (node, demand) => {
    const portsTaken = demand.hostPorts.filter((port) => !node.portsFree([port]));
    const reason = `has ${portsTaken.length === 1 ? "port" : "ports"} ${portsTaken.join(", ")} taken`;
    return { filter: "host ports", reason, portsTaken, shortfall: COMPLETE };
  },
};

const maxReplicas: Filter = {
  name: "replicas per node",
  accepts: (node, { maxPerNode }, service) =>
    maxPerNode === 0 || node.tasksOf(service) < maxPerNode,
  explain: (refused) => `max replicas per node limit exceed on ${nodes(refused)}`,
  failure: (node, { maxPerNode }, service) => {
    const reason = `has ${node.tasksOf(service)} tasks of the service, of ${maxPerNode} at most`;
    return { filter: "replicas per node", reason, shortfall: COMPLETE };
  },
};

const memberVolumes: Filter = {
  name: "member volumes",
  accepts: (node, demand, service) => takenVolume(node, demand, service) === undefined,
  explain: (refused) => `volume of another member on ${nodes(refused)}`,
  failure: (node, demand, service) => ({
    filter: "member volumes",
    reason: `has volume "${takenVolume(node, demand, service) ?? ""}" of another member`,
    shortfall: COMPLETE,
  }),
};

/** The task of another member counts before its node reports the volume. */
function takenVolume(load: NodeLoad, demand: Demand, service: ServiceId): string | undefined {
  return demand
    .newVolumesOn?.(load.node)
    .find((name) => load.tasksOf(service) > 0 || reportsVolume(load.node, name));
}

/** Without the file system, the task would get the empty directory on which it is to be mounted. */
const networkFileSystems: Filter = {
  name: "network file systems",
  accepts: (node, demand) => unmountedPath(node, demand) === undefined,
  explain: (refused, { networkDirectories = [] }) =>
    `no network file system at ${networkDirectories.join(", ")} on ${nodes(refused)}`,
  failure: (node, demand) => ({
    filter: "network file systems",
    reason: `has not mounted the network file system of ${unmountedPath(node, demand) ?? ""}`,
    shortfall: COMPLETE,
  }),
};

function unmountedPath({ node }: NodeLoad, { networkDirectories }: Demand): string | undefined {
  return networkDirectories?.find((path) => !canReachNetwork(node.description, path));
}

/** Same result for all nodes of a class. */
const CLASS_FILTERS: readonly Filter[] = [
  ready,
  disk,
  platform,
  release,
  plugins,
  networkFault,
  encryption,
  classConstraints,
  containerOptions,
];
/** Evaluated per node. */
const NODE_FILTERS: readonly Filter[] = [
  nodeConstraints,
  resources,
  generics,
  hostPorts,
  maxReplicas,
  memberVolumes,
  networkFileSystems,
];
const FILTERS: readonly Filter[] = [...CLASS_FILTERS, ...NODE_FILTERS];

export function classAccepts(
  anyNodeOfClass: NodeLoad,
  demand: Demand,
  service: ServiceId,
): boolean {
  return CLASS_FILTERS.every((filter) => filter.accepts(anyNodeOfClass, demand, service));
}

export function nodeAccepts(node: NodeLoad, demand: Demand, service: ServiceId): boolean {
  return NODE_FILTERS.every((filter) => filter.accepts(node, demand, service));
}

/**
 * The failures of all filters that reject the node, in filter order; empty if it accepts the task.
 */
export function filterFailures(
  node: NodeLoad,
  demand: Demand,
  service: ServiceId,
): readonly FilterFailure[] {
  return FILTERS.filter((filter) => !filter.accepts(node, demand, service)).map((filter) =>
    filter.failure(node, demand, service),
  );
}

/** The filter that rejects most nodes, or `no nodes` in an empty cluster. */
export type RefusalCause = FilterName | "no nodes";

/**
 * Explains why no node is suitable. Each node counts for the first filter that rejects it; the most
 * common reason comes first: `no suitable node (insufficient resources on 2 nodes; scheduling
 * constraints not satisfied on 1 node)`
 */
export function explainRefusal(
  all: Iterable<NodeLoad>,
  demand: Demand,
  service: ServiceId,
): { readonly cause: RefusalCause; readonly reason: string } {
  const rejections = new Map(
    FILTERS.map(({ explain, name }) => [explain, { name, rejected: [] as NodeLoad[] }]),
  );
  for (const node of all) {
    const rejecting = FILTERS.find((filter) => !filter.accepts(node, demand, service));
    const rejection = rejecting && rejections.get(rejecting.explain);
    rejection?.rejected.push(node);
  }
  const sorted = [...rejections]
    .filter(([, { rejected }]) => rejected.length > 0)
    .sort(([, a], [, b]) => b.rejected.length - a.rejected.length); // stable: ties keep the filters' order
  const [first] = sorted;
  if (first === undefined)
    return { cause: "no nodes", reason: "no suitable node (the cluster has no nodes)" };
  const reasons = sorted.map(([explain, { rejected }]) =>
    explain(rejected.length, demand, rejected),
  );
  return { cause: first[1].name, reason: `no suitable node (${reasons.join("; ")})` };
}

function nodes(count: number): string {
  return count === 1 ? "1 node" : `${count} nodes`;
}
