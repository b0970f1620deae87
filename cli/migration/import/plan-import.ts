/**
 * Compares a Docker Swarm with the swarm of Skep: what an import creates, what exists, and what it
 * cannot take over. Pure, so that a second run sees what the first one did.
 */
import { differences, type SecretValues } from "../../../shared/differences.js";
import type { Config } from "../../../shared/docker-api/config.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import type { Node, NodeSpec } from "../../../shared/docker-api/node-spec.js";
import type { Secret } from "../../../shared/docker-api/secret.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { comparableSpec } from "../../../shared/model/comparable-spec.js";
import { isJob } from "../../../shared/model/service.js";
import { withChosenSubnets, withoutChosenSubnets } from "../chosen-subnets.js";
import type { ClusterObjects, NamedService } from "../cluster-objects.js";
import { routeFiles } from "../route-files.js";
import { isHandedOver, isRunning, isWaiting, replicasOf, waiting } from "./hand-over-marks.js";
import { type HostPorts, importedSpec, matchingNode } from "./imported-spec.js";

export const ACTIONS = ["create", "update", "keep", "differs", "missing", "refused"] as const;
/**
 * With `differs`, the object exists with other settings, and stays unchanged. With `missing`, it
 * lacks something that the user has to provide. With `refused`, Skep does not support it.
 */
export type Action = (typeof ACTIONS)[number];

interface Planned {
  readonly name: string;
  readonly action: Action;
  readonly details: string;
}

export interface PlannedNode extends Planned {
  readonly kind: "node";
  readonly node: Node | undefined;
  readonly labels: NonNullable<NodeSpec["Labels"]>;
}

export interface PlannedNetwork extends Planned {
  readonly kind: "network";
  readonly network: NetworkCreateRequest;
}

export interface PlannedFile extends Planned {
  readonly kind: "secret" | "config";
  readonly file: Secret | Config;
}

export interface PlannedService extends Planned {
  readonly kind: "service";
  readonly source: NamedService;
  /** The spec as it runs after the hand-over. */
  readonly spec: ServiceSpec;
  /** An interrupted hand-over can have stopped the old tasks before it started new ones. */
  readonly isHandedOver: boolean;
}

export interface ImportPlan {
  readonly nodes: readonly PlannedNode[];
  readonly networks: readonly PlannedNetwork[];
  readonly secrets: readonly PlannedFile[];
  readonly configs: readonly PlannedFile[];
  readonly services: readonly PlannedService[];
}

export interface ImportInput {
  readonly source: ClusterObjects;
  readonly target: ClusterObjects;
  readonly hostPorts: HostPorts;
  /** Names of secrets whose values are known. */
  readonly values: ReadonlySet<string>;
  /** Why Skep would not accept a service, by name. */
  readonly refusals: ReadonlyMap<string, string>;
  /**
   * Whether the differences of services show values that may be secret. By default they are hidden.
   */
  readonly secretValues?: SecretValues;
}

export function planImport(input: ImportInput): ImportPlan {
  const { source, target } = input;
  const sharesHosts = source.nodes.some((node) => matchingNode(node, target.nodes) !== undefined);
  const objects = {
    nodes: source.nodes.map((node) => plannedNode(node, target.nodes)),
    networks: source.networks.map((network) =>
      plannedNetwork(sharesHosts ? withoutChosenSubnets(network) : network, target.networks),
    ),
    secrets: source.secrets.map((secret) => plannedSecret(secret, input)),
    configs: source.configs.map((config) => plannedConfig(config, target.configs)),
  };
  const unavailable = new Map(
    [...objects.networks, ...objects.secrets, ...objects.configs]
      .filter(({ action }) => action === "missing" || action === "refused")
      .map(({ kind, name }) => [`${kind} ${name}`, kind]),
  );
  return {
    ...objects,
    services: source.services.map((service) => plannedService(service, input, unavailable)),
  };
}

function plannedNode(node: Node, others: readonly Node[]): PlannedNode {
  const name = node.Description.Hostname ?? node.ID;
  const match = matchingNode(node, others);
  const { Labels: wanted = {} } = node.Spec;
  const present = match?.Spec.Labels ?? {};
  const missing = Object.entries(wanted).filter(([key]) => present[key] === undefined);
  const other = Object.entries(wanted).filter(
    ([key, value]) => present[key] !== undefined && present[key] !== value,
  );
  const labels = Object.fromEntries(missing);
  const common = { kind: "node", name, node: match, labels } as const;
  const text = (pairs: readonly (readonly [string, string])[]): string =>
    pairs.map(([key, value]) => `${key}=${value}`).join(", ");
  if (match === undefined) {
    return { ...common, action: "missing", details: "this host has not joined the swarm of Skep" };
  }
  if (missing.length > 0) return { ...common, action: "update", details: `label ${text(missing)}` };
  if (other.length > 0) return { ...common, action: "differs", details: `label ${text(other)}` };
  return { ...common, action: "keep", details: "" };
}

function plannedNetwork(
  network: NetworkCreateRequest,
  others: readonly NetworkCreateRequest[],
): PlannedNetwork {
  const { Name: name = "", Driver: driver = "overlay" } = network;
  const found = others.find((other) => other.Name === name);
  const common = { kind: "network", name, network } as const;
  if (driver !== "overlay") {
    const details = `driver ${driver}: Skep has overlay networks only`;
    return { ...common, action: "refused", details };
  }
  return { ...common, ...comparison(found && withoutSubnets(found), withoutSubnets(network)) };
}

/** Which subnets were chosen is known only while tasks are on the network. */
function withoutSubnets(network: NetworkCreateRequest): NetworkCreateRequest {
  const { IPAM: _, ...settings } = withChosenSubnets(network);
  return settings;
}

function plannedSecret(secret: Secret, { target, values }: ImportInput): PlannedFile {
  const { Name: name = "", Driver: driver } = secret.Spec;
  const common = { kind: "secret", name, file: secret } as const;
  if (target.secrets.some(({ Spec: spec }) => spec.Name === name)) {
    return { ...common, action: "keep", details: "" };
  }
  if (driver !== undefined) {
    const details = `driver ${driver.Name ?? ""}: create the secret with its value`;
    return { ...common, action: "refused", details };
  }
  return values.has(name)
    ? { ...common, action: "create", details: "" }
    : { ...common, action: "missing", details: `its value: --secret ${name}=FILE` };
}

function plannedConfig(config: Config, others: readonly Config[]): PlannedFile {
  const { Name: name = "", Data, Templating } = config.Spec;
  const found = others.find(({ Spec: spec }) => spec.Name === name)?.Spec;
  const common = { kind: "config", name, file: config } as const;
  if (found !== undefined && found.Data !== Data) {
    return { ...common, action: "differs", details: "other data" };
  }
  const settings = found && { Templating: found.Templating };
  return { ...common, ...comparison(settings, { Templating }) };
}

function comparison(
  found: object | undefined,
  wanted: object,
): Pick<Planned, "action" | "details"> {
  if (found === undefined) return { action: "create", details: "" };
  return differing(differences(found, wanted));
}

function differing(lines: readonly string[]): Pick<Planned, "action" | "details"> {
  const [first = "", ...rest] = lines;
  if (first === "") return { action: "keep", details: "" };
  const more = rest.length === 0 ? "" : `, and ${rest.length} more`;
  return { action: "differs", details: `${first}${more}` };
}

function plannedService(
  source: NamedService,
  input: ImportInput,
  unavailable: ReadonlyMap<string, string>,
): PlannedService {
  const { Name: name = "" } = source.spec;
  const spec = importedSpec(source, input, input.hostPorts);
  const found = input.target.services.find((other) => other.spec.Name === name)?.spec;
  const hasMoved = found !== undefined && isRunning(found) && isHandedOver(source.spec);
  const common = { kind: "service", name, source, spec, isHandedOver: hasMoved } as const;
  if (hasMoved) return { ...common, action: "keep", details: "handed over" };
  if (found !== undefined && !isWaiting(found)) {
    const lines = differences(comparable(found), comparable(spec), input.secretValues);
    return { ...common, ...differing(lines) };
  }
  const refusal = input.refusals.get(name);
  if (refusal !== undefined) return { ...common, action: "refused", details: refusal };
  const needed = [
    ...referencesOf(spec).filter((reference) => unavailable.has(reference)),
    ...foreignNodes(spec, input.source.nodes).map((hostname) => `node ${hostname}`),
  ];
  if (needed.length > 0) return { ...common, action: "missing", details: needed.join(", ") };
  if (isJob(spec)) {
    const details = `a job: runs again with --service ${name}`;
    return { ...common, action: "keep", details };
  }
  const replicas = replicasOf(spec) === 1 ? "1 replica" : `${replicasOf(spec)} replicas`;
  const size = spec.Mode?.Global === undefined ? replicas : "global";
  const details = `without tasks until its hand-over (${size})`;
  if (found === undefined) return { ...common, action: "create", details };
  const isSame = differences(comparable(found), comparable(waiting(spec))).length === 0;
  return isSame
    ? { ...common, action: "keep", details: "waits for its hand-over" }
    : { ...common, action: "update", details };
}

/** Hosts in constraints on `node.id` that are not in the swarm of Skep. */
function foreignNodes({ TaskTemplate: task }: ServiceSpec, nodes: readonly Node[]): string[] {
  const constraints = task?.Placement?.Constraints ?? [];
  return nodes
    .filter(({ ID: id }) => constraints.some((constraint) => constraint.includes(id)))
    .map(({ Description: { Hostname: hostname = "" } }) => hostname);
}

/** Lists what the service refers to, in the form `secret password`. */
export function referencesOf(spec: ServiceSpec): string[] {
  const { TaskTemplate: task = {} } = spec;
  const routed = routeFiles([spec]);
  const { Secrets: secrets = [], Configs: configs = [] } = task.ContainerSpec ?? {};
  return [
    ...(task.Networks ?? []).map(({ Target: name = "" }) => `network ${name}`),
    ...secrets.map(({ SecretName: name = "" }) => `secret ${name}`),
    ...configs.map(({ ConfigName: name = "" }) => `config ${name}`),
    ...routed.secrets.map((name) => `secret ${name}`),
    ...routed.configs.map((name) => `config ${name}`),
  ];
}

/** The number of replicas belongs to each cluster, unless the service waits. */
function comparable(spec: ServiceSpec): unknown {
  const { ForceUpdate: _, ...task } = spec.TaskTemplate ?? {};
  const isReplicated = !isWaiting(spec) && !isJob(spec) && spec.Mode?.Global === undefined;
  const own = { ...spec, TaskTemplate: task, ...(isReplicated && { Mode: {} }) };
  return comparableSpec(completeServiceSpec(own));
}
