/**
 * The objects of a cluster, read through Docker's API: of Skep, or of a Docker Swarm. Services refer
 * to networks, secrets, configs and nodes by name, so that two clusters can be compared.
 */
import type { Config } from "../../shared/docker-api/config.js";
import type { Network, NetworkCreateRequest } from "../../shared/docker-api/network.js";
import type { Node } from "../../shared/docker-api/node-spec.js";
import type { Secret } from "../../shared/docker-api/secret.js";
import type { Service, ServiceSpec } from "../../shared/docker-api/service-spec.js";
import type { Task } from "../../shared/docker-api/task.js";
import { isBackupHelper } from "../../shared/model/backup.js";
import { isDnsChallenge } from "../../shared/model/dns-challenge.js";
import { isKeepalived } from "../../shared/model/floating-address.js";
import { isOneOff } from "../../shared/model/one-off.js";
import { reservedPrefixOf } from "../../shared/model/reserved-secrets.js";
import { ROUTER_SERVICE } from "../../shared/model/router.js";
import type { Client } from "../daemon/client.js";
import { DaemonResponseError } from "../errors.js";
import { clusterNetworks } from "../stacks/stack-objects.js";
import { withNamedReferences } from "./named-references.js";
import { networkSettings } from "./network-settings.js";

export interface NamedService {
  /** The service as the daemon returned it, for later changes. */
  readonly service: Service;
  /** The spec, with names instead of ids. */
  readonly spec: ServiceSpec;
}

export interface ClusterObjects {
  readonly services: readonly NamedService[];
  /** The requests that create the networks, except the ingress network. */
  readonly networks: readonly NetworkCreateRequest[];
  readonly secrets: readonly Secret[];
  readonly configs: readonly Config[];
  readonly nodes: readonly Node[];
  readonly tasks: readonly Task[];
}

export async function readCluster(client: Client): Promise<ClusterObjects> {
  const [info, services, networks, secrets, configs, nodes, tasks] = await Promise.all([
    client.request("GET /info"),
    client.request("GET /services"),
    client.request("GET /networks", clusterNetworks()),
    client.request("GET /secrets"),
    client.request("GET /configs"),
    client.request("GET /nodes"),
    client.request("GET /tasks"),
  ]);
  const names = {
    networks: await networkNames(client, { services, networks }),
    secrets: namesById(secrets),
    configs: namesById(configs),
  };
  return {
    // The leader makes the router and its secrets again from the routes.
    services: services
      .filter(
        ({ Spec: spec }) =>
          spec.Name !== ROUTER_SERVICE &&
          !isKeepalived(spec) &&
          !isBackupHelper(spec) &&
          !isOneOff(spec) &&
          !isDnsChallenge(spec),
      )
      .map((service) => ({ service, spec: withNamedReferences(service.Spec, names) }))
      .toSorted((a, b) => compare(a.spec.Name, b.spec.Name)),
    networks: networks
      .filter(({ Ingress: isIngress, Driver: driver }) => isIngress !== true && driver !== "null")
      .filter(({ Name: name }) => !PREDEFINED.includes(name))
      .map((network) => networkSettings(network, { tasks, swarm: info.Swarm?.Cluster }))
      .toSorted((a, b) => compare(a.Name, b.Name)),
    secrets: secrets
      .filter(({ Spec: spec }) => reservedPrefixOf(spec.Name) === undefined)
      .toSorted((a, b) => compare(a.Spec.Name, b.Spec.Name)),
    configs: configs.toSorted((a, b) => compare(a.Spec.Name, b.Spec.Name)),
    nodes: nodes.toSorted((a, b) => compare(a.Description.Hostname, b.Description.Hostname)),
    tasks,
  };
}

/** Every host has these networks. */
const PREDEFINED: readonly string[] = ["host", "none", "bridge"];

function compare(a = "", b = ""): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

function namesById(files: readonly (Secret | Config)[]): Map<string, string> {
  return new Map(files.map(({ ID: id, Spec: { Name: name = "" } }) => [id, name]));
}

/** Docker Swarm leaves the networks `host` and `bridge` out of its list, but finds them by id. */
async function networkNames(
  client: Client,
  found: { readonly services: readonly Service[]; readonly networks: readonly Network[] },
): Promise<Map<string, string>> {
  const names = new Map(found.networks.map(({ Id: id, Name: name }) => [id, name]));
  const targets = found.services.flatMap(({ Spec: spec }) =>
    (spec.TaskTemplate?.Networks ?? spec.Networks ?? []).map(({ Target: id = "" }) => id),
  );
  for (const id of new Set(targets)) {
    if (names.has(id) || PREDEFINED.includes(id)) continue;
    try {
      names.set(id, (await client.request("GET /networks/:id", { id })).Name);
    } catch (error) {
      // The network has been removed, although a service still names it.
      if (!(error instanceof DaemonResponseError)) throw error;
    }
  }
  return names;
}
