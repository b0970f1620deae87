/**
 * Decides allocations for services (virtual IPs and ports), tasks and attachments (addresses) and
 * nodes (one address on each network that they serve). Level-triggered: computed from the current
 * view, without a change if nothing is missing.
 */
import type { EndpointPortConfig } from "../../../shared/docker-api/endpoint.js";
import { isAllocated } from "../../../shared/model/attachment.js";
import { wantedRevisions } from "../../../shared/model/canary.js";
import { needsIpsec } from "../../../shared/model/encryption-switch.js";
import type { NetworkId, NodeId, ServiceId, TaskId } from "../../../shared/model/ids.js";
import {
  isIngress,
  isSameAddresses,
  type Network,
  type NetworkAddresses,
  overlayTargets,
  type ServiceEndpoint,
} from "../../../shared/model/network.js";
import { encryptionProblem, hasNetworkPlugin, type Node } from "../../../shared/model/node.js";
import { portKey } from "../../../shared/model/port-key.js";
import { PRIMARY_FORMAT } from "../../../shared/model/primary.js";
import { primaryAlias } from "../../../shared/model/primary-alias.js";
import { isRouted } from "../../../shared/model/route.js";
import { isRouter, ROUTER_SERVICE } from "../../../shared/model/router.js";
import type { Service } from "../../../shared/model/service.js";
import { canonicalText } from "../../../shared/model/stable-hash.js";
import { isHeldBack, type Task } from "../../../shared/model/task.js";
import { shouldRun } from "../../../shared/model/task-state.js";
import type { Change } from "../../store/core/change.js";
import { isReadableByManagers } from "../../store/core/manager-formats.js";
import type { StoreView } from "../../store/core/view.js";
import { type Allocated, allocateVips, hasFixedAddresses } from "./allocate-vips.js";
import type { AllocatedResources } from "./allocated-resources.js";
import type { AllocationKey } from "./pending-allocations.js";
import { DYNAMIC_PORT_MAX, DYNAMIC_PORT_MIN, isMeshPort } from "./port-pool.js";
import { ingressNetworks, networksOf, presentNetwork } from "./revision-networks.js";
import { standbyNetworks } from "./standby-networks.js";

/** Input of a decision; allocations of earlier decisions are visible to later ones. */
export interface AllocationContext {
  readonly view: StoreView;
  readonly resources: AllocatedResources;
  /** Monotonic clock. */
  readonly nowMs: number;
  /** Wall clock of the command. */
  readonly atMs: number;
}

/** `blocked`: an address or port is missing; to be retried when one is released. */
export interface AllocationDecision {
  readonly change?: Change;
  readonly outcome: "settled" | "blocked";
}

const SETTLED: AllocationDecision = { outcome: "settled" };

export function decideAllocation(
  allocation: AllocationContext,
  key: AllocationKey,
): AllocationDecision {
  switch (key.kind) {
    case "service":
      return allocateService(allocation, key.id);
    case "node":
      return allocateNode(allocation, key.id);
    case "task":
      return allocateTask(allocation, key.id);
    case "attachment":
      return allocateAttachment(allocation, key.id);
  }
}

function allocateService(allocation: AllocationContext, id: ServiceId): AllocationDecision {
  const service = allocation.view.service(id);
  if (service === undefined) return SETTLED;
  const endpoint = endpointOf(allocation, service);
  const isComplete =
    endpoint?.error === undefined && hasFixedAddresses(allocation.view, service, endpoint);
  const outcome = isComplete ? "settled" : "blocked";
  if (canonicalText(endpoint ?? null) === canonicalText(service.endpoint ?? null))
    return { outcome };
  const allocated = endpoint === undefined ? {} : { endpoint };
  return { change: { kind: "allocate-service", serviceId: id, ...allocated }, outcome };
}

function allocateTask(allocation: AllocationContext, id: TaskId): AllocationDecision {
  const { view } = allocation;
  const task = view.task(id);
  if (task?.status.state !== "new" || !shouldRun(task.desired) || isHeldBack(task)) return SETTLED;
  const revision = view.revision(task.serviceId, task.revision);
  if (revision === undefined) return SETTLED;
  const missing = overlayTargets(revision.template).find(
    (target) => presentNetwork(view, target) === undefined,
  );
  if (missing !== undefined) return fail(allocation, task, `network ${missing} no longer exists`);
  const error = view.service(task.serviceId)?.endpoint?.error;
  if (error !== undefined) return fail(allocation, task, error);
  const addresses: NetworkAddresses[] = [];
  for (const network of networksOf(view, revision)) {
    const result = allocation.resources.allocate(network, "task", allocation.nowMs);
    if (result.kind === "failed") {
      for (const allocated of addresses) allocation.resources.releaseImmediately(allocated);
      return fail(allocation, task, result.reason);
    }
    addresses.push({ networkId: network.id, addresses: result.addresses });
  }
  const message = "pending task scheduling";
  return { change: { kind: "allocate-task", taskId: id, addresses, message }, outcome: "settled" };
}

/**
 * Nodes without overlay support serve no networks, and those without encryption no encrypted ones.
 */
function allocateNode(allocation: AllocationContext, id: NodeId): AllocationDecision {
  const { view, resources, nowMs } = allocation;
  const node = view.node(id);
  if (node === undefined) return SETTLED;
  const present = new Map((node.gateways ?? []).map((gateway) => [gateway.networkId, gateway]));
  let outcome: AllocationDecision["outcome"] = "settled";
  const gateways: NetworkAddresses[] = [];
  for (const network of networksServedBy(view, node)) {
    const own = present.get(network.id);
    // Subnets are only ever added, so equal counts mean that no address is missing.
    if (own?.addresses.length === network.subnets.length) {
      gateways.push(own);
      continue;
    }
    const addresses = resources.allocateGateways(network, own?.addresses ?? [], nowMs);
    if (addresses.length < network.subnets.length) outcome = "blocked";
    if (addresses.length > 0) gateways.push({ networkId: network.id, addresses });
  }
  const isKept = (gateway: NetworkAddresses): boolean =>
    isSameAddresses(gateway, present.get(gateway.networkId));
  if (gateways.length === present.size && gateways.every(isKept)) return { outcome };
  return { change: { kind: "allocate-node", nodeId: id, gateways }, outcome };
}

/**
 * The networks of the node's tasks, including ended ones, so that a task restart does not remove
 * and recreate the bridge; the ingress network; those on which its router reaches tasks; and those
 * of the services for which it is a standby.
 */
function networksServedBy(view: StoreView, node: Node): readonly Network[] {
  if (!hasNetworkPlugin(node, "overlay")) return [];
  const ids = new Set(
    [
      ...view.tasksOfNode(node.id),
      ...view.attachments().filter(({ nodeId }) => nodeId === node.id),
    ].flatMap(({ addresses = [] }) => addresses.map(({ networkId }) => networkId)),
  );
  for (const id of networksOfRouter(view, node)) ids.add(id);
  for (const id of standbyNetworks(view, node.id)) ids.add(id);
  for (const { id } of ingressNetworks(view)) ids.add(id);
  const canEncrypt = encryptionProblem(node) === undefined;
  return [...ids]
    .sort()
    .map((id) => view.network(id))
    .filter((network) => network !== undefined)
    .filter((network) => canEncrypt || !needsIpsec(network));
}

/**
 * The networks on which the node's router reaches routed tasks. All stored revisions count, because
 * tasks of any of them may run.
 */
function networksOfRouter(view: StoreView, node: Node): readonly NetworkId[] {
  const router = view.serviceByName(ROUTER_SERVICE);
  const isHere = ({ serviceId }: Task): boolean => serviceId === router?.id;
  if (!isRouter(router?.frame) || !view.tasksOfNode(node.id).some(isHere)) return [];
  return view
    .services()
    .filter(({ frame }) => isRouted(frame))
    .flatMap(({ id }) => view.revisions(id))
    .flatMap(({ template }) => overlayTargets(template).slice(0, 1));
}

/**
 * Allocates the addresses that the user requested, otherwise the next free ones. They are kept as
 * long as the attachment is on the network.
 */
function allocateAttachment(
  { view, resources, nowMs }: AllocationContext,
  attachmentId: TaskId,
): AllocationDecision {
  const attachment = view.attachment(attachmentId);
  if (attachment === undefined || isAllocated(attachment)) return { outcome: "settled" };
  const kind = "allocate-attachment" as const;
  const present = attachment.addresses ?? [];
  const served = view.node(attachment.nodeId)?.gateways?.map((gateway) => gateway.networkId) ?? [];
  const fresh: NetworkAddresses[] = [];
  const block = (error: string): AllocationDecision => {
    for (const allocated of fresh) resources.releaseImmediately(allocated);
    if (error === attachment.error) return { outcome: "blocked" };
    const change = { kind, attachmentId, addresses: present, error };
    return { change, outcome: "blocked" };
  };
  for (const { networkId, wanted } of attachment.networks) {
    if (present.some((allocated) => allocated.networkId === networkId)) continue;
    const network = view.network(networkId);
    if (network === undefined) return block(`network ${networkId} not found`);
    const result =
      wanted.length > 0
        ? resources.allocateSpecific(network, wanted, nowMs)
        : resources.allocate(network, served.includes(networkId) ? "placed" : "task", nowMs);
    if (result.kind === "failed") return block(result.reason);
    fresh.push({ networkId, addresses: result.addresses });
  }
  return { change: { kind, attachmentId, addresses: [...present, ...fresh] }, outcome: "settled" };
}

/** Leaves the task in state `new` and stores the reason. */
function fail({ atMs }: AllocationContext, task: Task, reason: string): AllocationDecision {
  if (task.status.error === reason) return { outcome: "blocked" };
  const status = { ...task.status, atMs, error: reason };
  return { change: { kind: "observe-task", taskId: task.id, status }, outcome: "blocked" };
}

function endpointOf(allocation: AllocationContext, service: Service): ServiceEndpoint | undefined {
  const { Mode: mode = "vip", Ports: requested = [] } = service.frame.EndpointSpec ?? {};
  const { view } = allocation;
  const revisions = wantedRevisions(service)
    .map((number) => view.revision(service.id, number))
    .filter((revision) => revision !== undefined);
  const networks = [...new Set(revisions.flatMap((revision) => networksOf(view, revision)))];
  if (networks.length === 0 && !requested.some(isMeshPort)) return undefined;
  const ports = allocatePorts(allocation, service, requested);
  const alias = primaryAlias(service.frame, view.revision(service.id, service.revision)?.template);
  const hasVips = mode !== "dnsrr" || alias?.kind === "own";
  const vips = allocateVips(allocation, hasVips ? networks : [], service.endpoint?.vips, service);
  // A leader of an earlier release accepts the settings as plain labels.
  const canStore = (): boolean =>
    service.endpoint?.primaryVips !== undefined || isReadableByManagers(view, PRIMARY_FORMAT);
  const named =
    alias?.kind === "additional" && canStore()
      ? networks.filter((network) => !isIngress(network))
      : [];
  const aliasVips = allocateVips(allocation, named, service.endpoint?.primaryVips);
  const error = ports.error ?? vips.error ?? aliasVips.error;
  return {
    ports: ports.allocated,
    vips: vips.allocated,
    ...(aliasVips.allocated.length > 0 && { primaryVips: aliasVips.allocated }),
    ...(error !== undefined && { error }),
  };
}

/** An automatically chosen port is kept while the service does not specify one. */
function allocatePorts(
  { resources, view, nowMs }: AllocationContext,
  service: Service,
  requested: readonly EndpointPortConfig[],
): Allocated<EndpointPortConfig> {
  const { ports } = resources;
  const chosenBefore = chosenPorts(service, requested);
  let specified: ReadonlySet<string> | undefined;
  const allocated: EndpointPortConfig[] = [];
  for (const port of requested) {
    if (!isMeshPort(port) || (port.PublishedPort ?? 0) > 0) {
      allocated.push(port);
      continue;
    }
    const former = chosenBefore.get(portKey(port.TargetPort, port.Protocol))?.pop();
    const number = former ?? ports.choose(port, (specified ??= specifiedPorts(view)), nowMs);
    if (number === undefined) {
      const count = DYNAMIC_PORT_MAX - DYNAMIC_PORT_MIN + 1;
      const error = `no port is available to publish ${portKey(port.TargetPort, port.Protocol)}: all ${count} ports from ${DYNAMIC_PORT_MIN} to ${DYNAMIC_PORT_MAX} are in use; specify a published port or remove a service`;
      return { allocated, error };
    }
    const chosen = { ...port, PublishedPort: number };
    ports.markAllocated(service.id, [chosen]);
    allocated.push(chosen);
  }
  return { allocated };
}

/**
 * The published ports that were chosen automatically for the service, and that it does not specify
 * now. The keys are the target ports. Each list is reversed, so that `pop` returns the ports in
 * their order.
 */
function chosenPorts(
  { endpoint }: Service,
  requested: readonly EndpointPortConfig[],
): ReadonlyMap<string, number[]> {
  const specified = new Set(requested.map((port) => portKey(port.PublishedPort, port.Protocol)));
  const chosen = new Map<string, number[]>();
  for (const former of (endpoint?.ports ?? []).filter(isMeshPort).toReversed()) {
    const { PublishedPort: number = 0, Protocol, TargetPort } = former;
    const isDynamic = number >= DYNAMIC_PORT_MIN && number <= DYNAMIC_PORT_MAX;
    if (!isDynamic || specified.has(portKey(number, Protocol))) continue;
    const target = portKey(TargetPort, Protocol);
    chosen.getOrInsert(target, []).push(number);
  }
  return chosen;
}

/**
 * Ports that users specify explicitly, even if not allocated yet, and those on which hosts listen:
 * they are never chosen automatically.
 */
function specifiedPorts(view: StoreView): ReadonlySet<string> {
  return new Set([
    ...view
      .services()
      .flatMap(({ frame }) => frame.EndpointSpec?.Ports ?? [])
      .filter((port) => (port.PublishedPort ?? 0) > 0)
      .map((port) => portKey(port.PublishedPort, port.Protocol)),
    ...view
      .nodes()
      .flatMap(({ description }) =>
        [description?.Ports?.Own ?? [], description?.Ports?.Listening ?? []].flat(),
      ),
  ]);
}
