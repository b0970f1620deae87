/**
 * Random user requests to a simulated cluster, made with the same functions as the API's routes. A
 * request that does not fit (nothing to roll back to, a node that is not down) is refused, as in
 * the API.
 */
import { planPromotion, withCanaries } from "../../../manager/api/services/core/canary-changes.js";
import { planRebalanceRequest } from "../../../manager/api/services/core/rebalance-request.js";
import {
  planRollbackToRevision,
  planServiceCreate,
  planServiceRollback,
  planServiceUpdate,
  splitSpec,
} from "../../../manager/api/services/core/service-changes.js";
import { planNodeRemoval } from "../../../manager/consensus/node-replacement/core/plan-node-removal.js";
import { planDrain } from "../../../manager/features/drain/core/drain-change.js";
import type { Change } from "../../../manager/store/core/change.js";
import type { StoreView } from "../../../manager/store/core/view.js";
import { completeServiceSpec } from "../../../shared/docker-api/defaults.js";
import type { NodeSpec } from "../../../shared/docker-api/node-spec.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { isKeepalived } from "../../../shared/model/floating-address.js";
import { newId, type ServiceId } from "../../../shared/model/ids.js";
import type { Availability, Node } from "../../../shared/model/node.js";
import { isOneOff } from "../../../shared/model/one-off.js";
import { isRouter } from "../../../shared/model/router.js";
import type { Service } from "../../../shared/model/service.js";
import type { Random } from "../../../shared/ports/random.js";
import { pick } from "../pick.js";
import { isOfAddressJobCheck } from "./address-job-check.js";
import { withNetworks } from "./networks.js";
import { type Edit, EDITS, newSpec, workingSpec } from "./specs.js";

/**
 * @param atMs wall clock of the command
 * @returns no changes if there is no object to change
 */
export type UserRequest = (view: StoreView, random: Random, atMs: number) => readonly Change[];

const SERVICES_AT_MOST = 5;
const MS = 1e6;

export const USER_REQUESTS: Readonly<Record<string, UserRequest>> = {
  create: (view, random, atMs) =>
    servicesOfUsers(view).length >= SERVICES_AT_MOST ? [] : [create(view, random, atMs)],
  "remove service": (view, random) =>
    servicesOfUsers(view).length < 2
      ? []
      : ofService(view, random, ({ id: serviceId }) => [{ kind: "remove-service", serviceId }]),
  "new image": edit("image"),
  "another image": edit("image"),
  force: edit("force"),
  "new policy": edit("policy"),
  "new placement": edit("placement"),
  "new resources": edit("resources"),
  relabel: edit("label"),
  "new settings": edit("update-settings"),
  scale: edit("scale"),
  "scale again": edit("scale"),
  "roll back": (view, random, atMs) =>
    ofOne(servicesOfUsers(view), random, isUpdated, (service) =>
      service.previous === undefined
        ? []
        : [planServiceRollback(view, service, read(service, atMs))],
    ),
  "roll back to": (view, random, atMs) =>
    ofService(view, random, (service) => {
      const { number } = pick(random, view.revisions(service.id));
      return [planRollbackToRevision(view, service, number, read(service, atMs))];
    }),
  rebalance: (view, random, atMs) =>
    ofService(view, random, (service) => [planRebalanceRequest(service, atMs)]),
  drain: (view, random) => ofNode(view, random, (node) => [become(node, "drain")]),
  "drain by": (view, random, atMs) =>
    ofNode(view, random, (node) => [planDrain(node, { Within: random.below(8_000) * MS }, atMs)]),
  pause: (view, random) => ofNode(view, random, (node) => [become(node, "pause")]),
  activate: (view, random) => ofNode(view, random, (node) => [become(node, "active")]),
  "activate all": (view) => view.nodes().map((node) => become(node, "active")),
  "label node": (view, random) =>
    ofOne(view.nodes(), random, hasConstrained(view), ({ id: nodeId, spec }) => {
      const Labels = { ...spec.Labels, zone: pick(random, ["east", "west"]) };
      return [{ kind: "update-node", nodeId, spec: { ...spec, Labels } }];
    }),
  "remove node": (view, random, atMs) => {
    if (view.nodes().length < 3) return [];
    return ofNode(view, random, (node) => {
      const mode = random.below(2) === 0 ? "forced" : "only-if-down";
      return planNodeRemoval(view, node, { mode, atMs }).changes;
    });
  },
  "other networks": (view, random, atMs) =>
    ofService(view, random, (service) => [
      update(view, service, (spec) => withNetworks(spec, view, random), atMs),
    ]),
  "cluster settings": (view, random) => {
    const { spec } = view.cluster() ?? {};
    const PlacementStrategy = pick(random, ["spread", "binpack"] as const);
    const HeartbeatPeriod = pick(random, [500, 1_000]) * MS;
    const Orchestration = { ...spec?.Orchestration, PlacementStrategy };
    const Dispatcher = { ...spec?.Dispatcher, HeartbeatPeriod };
    return [{ kind: "update-cluster", spec: { ...spec, Orchestration, Dispatcher } }];
  },
  history: (_view, random) => [
    {
      kind: "update-cluster",
      spec: { Orchestration: { TaskHistoryRetentionLimit: random.below(4) } },
    },
  ],
};

/** From this seed on, updates have canaries. A range of its own leaves the earlier seeds unchanged. */
export const FIRST_CANARY_SEED = 200_000;

export const CANARY_REQUESTS: Readonly<Record<string, UserRequest>> = {
  "new image with canaries": edit("canaries"),
  promote: (view, random, atMs) =>
    ofOne(servicesOfUsers(view), random, holds, (service) => [
      planPromotion(service, service.version, atMs),
    ]),
};

/** The final requests of a run: every template works, and every node is active. */
export function finalRequests(view: StoreView, atMs: number): readonly Change[] {
  return [
    ...view.nodes().map((node) => become(node, "active")),
    ...servicesOfUsers(view).map((service) => update(view, service, workingSpec, atMs)),
  ];
}

export function create(view: StoreView, random: Random, atMs: number): Change {
  const id = newId<ServiceId>(random);
  const drawn = newSpec(`service-${random.below(10_000)}`, random);
  const spec = completeServiceSpec(withNetworks(drawn, view, random));
  return planServiceCreate(view, id, splitSpec(spec), { atMs });
}

function edit(name: keyof typeof EDITS): UserRequest {
  const change: Edit = EDITS[name];
  return (view, random, atMs) =>
    ofService(view, random, (service) => [
      update(view, service, (spec) => change(spec, random), atMs),
    ]);
}

export function update(
  view: StoreView,
  service: Service,
  change: (spec: ServiceSpec) => ServiceSpec,
  atMs: number,
): Change {
  const template = view.revision(service.id, service.revision)?.template ?? {};
  const spec = completeServiceSpec(change({ ...service.frame, TaskTemplate: template }));
  const planned = planServiceUpdate(view, service, splitSpec(spec), read(service, atMs));
  return withCanaries(view, service, planned, atMs);
}

function read({ version }: Service, atMs: number) {
  return { expectedVersion: version, atMs };
}

export function become({ id: nodeId, spec }: Node, availability: Availability): Change {
  const { DrainDeadline: _, DrainIgnoresMinAvailable: _override, ...rest } = spec;
  const changed: NodeSpec = { ...rest, Availability: availability };
  return { kind: "update-node", nodeId, spec: changed };
}

export function ofService(
  view: StoreView,
  random: Random,
  changes: (service: Service) => readonly Change[],
): readonly Change[] {
  const services = servicesOfUsers(view).filter(({ frame }) => !isOneOff(frame));
  return ofOne(services, random, () => true, changes);
}

function ofNode(
  view: StoreView,
  random: Random,
  changes: (node: Node) => readonly Change[],
): readonly Change[] {
  return ofOne(view.nodes(), random, () => true, changes);
}

/** @param matters selects preferred objects, on which the request has more effect */
function ofOne<T>(
  all: readonly T[],
  random: Random,
  matters: (one: T) => boolean,
  changes: (one: T) => readonly Change[],
): readonly Change[] {
  const apt = all.filter(matters);
  const some = apt.length > 0 ? apt : all;
  return some.length === 0 ? [] : changes(pick(random, some));
}

function holds({ update }: Service): boolean {
  return update?.canaryFrom !== undefined;
}

function isUpdated({ previous, revision }: Service): boolean {
  return previous !== undefined && previous.revision !== revision;
}

/** Whether the node runs a task of a service with label constraints. */
function hasConstrained(view: StoreView): (node: Node) => boolean {
  return ({ id }) =>
    view.tasksOfNode(id).some(({ serviceId, revision }) => {
      const placement = view.revision(serviceId, revision)?.template.Placement;
      return (placement?.Constraints ?? []).length > 0;
    });
}

export function servicesOfUsers(view: StoreView): readonly Service[] {
  return view
    .services()
    .filter(
      ({ frame, id }) => !isOfAddressJobCheck(id) && !isRouter(frame) && !isKeepalived(frame),
    );
}
