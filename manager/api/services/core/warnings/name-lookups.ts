/** Finds the names that several services have on the networks of one client, and how the hosts' DNS resolves them. */
import type { ServiceFrame } from "../../../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../../../shared/docker-api/task-spec.js";
import type { NetworkId } from "../../../../../shared/model/ids.js";
import { byLookupOrder, stackOfTask } from "../../../../../shared/model/lookup-order.js";
import { type Network, overlayTargets } from "../../../../../shared/model/network.js";
import { isOneOff } from "../../../../../shared/model/one-off.js";
import { primaryAlias } from "../../../../../shared/model/primary-alias.js";
import { type Service, serviceName } from "../../../../../shared/model/service.js";
import { SetMultimap } from "../../../../networks/state/core/set-multimap.js";
import { namesOn } from "../../../../store/core/alias-conflict.js";
import type { Change } from "../../../../store/core/change.js";
import type { StoreView } from "../../../../store/core/view.js";
import { servicesOnNetwork } from "./services-on-network.js";

export interface StackService {
  readonly name: string;
  readonly stack: string | undefined;
}

/** A service that has a name on a network. */
export interface NameRecord {
  readonly service: StackService;
  readonly network: Network;
  /** The name is that of the service or of its primary. Such a name takes precedence over aliases and host names. */
  readonly isServiceName: boolean;
}

export interface NameLookup {
  readonly client: StackService;
  readonly name: string;
  /** The records that the client gets. All are on one network. */
  readonly answer: readonly NameRecord[];
  /** The records of the other services with this name. */
  readonly shadowed: readonly NameRecord[];
}

/** The records of one network, by their name in lower case. */
type NameRecords = ReadonlyMap<string, readonly NameRecord[]>;

/** Most changes keep all names and networks, and so need not read the other services of these networks. */
export function affectsLookups(view: StoreView, change: Change): boolean {
  if (change.kind !== "update-service") return true;
  const service = view.service(change.serviceId);
  const revision = change.newRevision ?? view.revision(change.serviceId, change.revision);
  if (service === undefined || revision === undefined) return true;
  return (
    lookupSettings(service.frame, templateOf(view, service)) !==
    lookupSettings(change.frame, revision.template)
  );
}

/** The parts of a spec that decide lookups, as a text that can be compared. */
function lookupSettings(frame: ServiceFrame, template: TaskSpec): string {
  return JSON.stringify({
    stack: stackOfTask(frame.Labels, template),
    networks: template.Networks,
    hostname: template.ContainerSpec?.Hostname,
    alias: primaryAlias(frame, template),
  });
}

/**
 * Lists the lookups of names that more than one service has.
 * @param serviceNames only lookups that have one of these services as their client or in their records are listed
 */
export function contestedLookups(view: StoreView, serviceNames: readonly string[]): NameLookup[] {
  const subjects = new Set(serviceNames);
  const services = serviceNames
    .map((name) => view.serviceByName(name))
    .filter((service) => service !== undefined);
  const clients = new Set(
    networksOf(view, services).flatMap(({ id }) => lastingServices(view, id)),
  );
  const records = new Map(
    networksOf(view, [...clients]).map((network) => [network.id, nameRecords(view, network)]),
  );
  const allRecords = [...records.values()];
  const repeated = repeatedNames(allRecords);
  const isSubject = ({ service }: NameRecord): boolean => subjects.has(service.name);
  const namesOfSubjects = repeated.filter((name) =>
    allRecords.some((byName) => byName.get(name)?.some(isSubject)),
  );
  return [...clients].flatMap((service) => {
    const client = stackService(view, service);
    const compare = byLookupOrder(client.stack);
    const networks = networksOf(view, [service])
      .sort((a, b) => compare(a.spec, b.spec))
      .map(({ id }) => records.get(id))
      .filter((known) => known !== undefined);
    const names = subjects.has(client.name) ? repeated : namesOfSubjects;
    return names
      .map((name) => lookUp(client, name, networks))
      .filter(({ answer, shadowed }) => answer.length + shadowed.length > 1)
      .filter(
        ({ answer, shadowed }) =>
          subjects.has(client.name) || [...answer, ...shadowed].some(isSubject),
      );
  });
}

/** Lists the names that more than one service has. Looking up all other names too would take long for a large stack. */
function repeatedNames(networks: readonly NameRecords[]): string[] {
  const owners = new SetMultimap<string, string>();
  const repeated = new Set<string>();
  for (const [name, records] of networks.flatMap((network) => [...network])) {
    for (const { service } of records) owners.add(name, service.name);
    if (owners.of(name).size > 1) repeated.add(name);
  }
  return [...repeated];
}

function lookUp(client: StackService, name: string, networks: readonly NameRecords[]): NameLookup {
  const all = networks.flatMap((records) => records.get(name) ?? []);
  const first = all.filter(({ network }) => network === all[0]?.network);
  const named = first.filter(({ isServiceName }) => isServiceName);
  const answer = named.length > 0 ? named : first;
  const answered = new Set(answer.map(({ service }) => service.name));
  const shadowed = all.filter(({ service }) => !answered.has(service.name));
  return { client, name, answer, shadowed };
}

function nameRecords(view: StoreView, network: Network): NameRecords {
  const records = new Map<string, NameRecord[]>();
  for (const found of lastingServices(view, network.id)) {
    const service = stackService(view, found);
    const alias = primaryAlias(found.frame, templateOf(view, found));
    const additional = alias?.kind === "additional" ? alias.name : undefined;
    for (const name of namesOf(view, found, network.id)) {
      const isServiceName = name === service.name.toLowerCase() || name === additional;
      const record = { service, network, isServiceName };
      const known = records.get(name);
      if (known === undefined) records.set(name, [record]);
      else known.push(record);
    }
  }
  return records;
}

/**
 * Lists the names of a service on a network. A host name such as `db-{{.Task.Slot}}` counts as it is written.
 * A host name with the service's name or a task's id is unique, and is left out.
 */
function namesOf(view: StoreView, service: Service, networkId: NetworkId): ReadonlySet<string> {
  const template = templateOf(view, service);
  const names = new Set(namesOn(networkId, { frame: service.frame, template }));
  const { Hostname = "" } = template.ContainerSpec ?? {};
  if (Hostname !== "" && !/\.(?:Service|Task\.(?:ID|Name))\b/.test(Hostname))
    names.add(Hostname.toLowerCase());
  return names;
}

function networksOf(view: StoreView, services: readonly Service[]): Network[] {
  const ids = new Set(services.flatMap((service) => overlayTargets(templateOf(view, service))));
  return [...ids].map((id) => view.network(id)).filter((network) => network !== undefined);
}

/** One-off tasks are left out, because they have no aliases, and resolve names as their service does. */
function lastingServices(view: StoreView, networkId: NetworkId): Service[] {
  return servicesOnNetwork(view, networkId).filter(({ frame }) => !isOneOff(frame));
}

function stackService(view: StoreView, service: Service): StackService {
  const { frame } = service;
  return { name: serviceName(frame), stack: stackOfTask(frame.Labels, templateOf(view, service)) };
}

function templateOf(view: StoreView, { id, revision }: Service): TaskSpec {
  return view.revision(id, revision)?.template ?? {};
}
