/** Expresses `network_mode`, `container_name`, `links` and bridge networks with a stack's networks. */
import { offsetIn, parseRange } from "../../../shared/model/ip-address.js";
import { ADDRESSES_MAX, PREDEFINED_NETWORKS } from "../../../shared/model/network.js";
import type { Problems } from "../core/problems.js";
import { positionOf } from "../core/yaml-tree.js";
import type { Project } from "../project.js";
import type { ComposeFile, ComposeNetwork } from "../schema/compose-file.js";
import type { ComposeService } from "../schema/service.js";
import { networksOf } from "../specs/networks.js";

export function withClusterNetworks({ model, root }: Project, problems: Problems): ComposeFile {
  const networks = new Map<string, ComposeNetwork>();
  for (const [key, network] of model.networks ?? [])
    networks.set(key, network.driver === "bridge" ? { ...network, driver: "overlay" } : network);
  const links = [...(model.services?.values() ?? [])].flatMap(linksOf);
  const services = new Map<string, ComposeService>();
  for (const [name, given] of model.services ?? []) {
    const report = (kind: "error" | "warn", key: string, text: string): void =>
      problems[kind](positionOf(root, ["services", name, key]), `services.${name}.${key}${text}`);
    for (const [linked] of linksOf(given))
      if (model.services?.has(linked) !== true)
        report("error", "links", `: ${linked} is not a service`);
    const usable = withUsableIpv6(given, networks, (text) => report("warn", "networks", text));
    const { network_mode: mode = "default", ports = [], ...service } = withLinkedFirst(usable);
    if (mode === "default") {
      const aliases = links.filter(([linked]) => linked === name).map(([, alias]) => alias);
      const others = [given.container_name ?? "", ...aliases].filter(
        (alias) => alias !== name && alias !== "",
      );
      services.set(
        name,
        withAliases({ ...service, ...(given.ports && { ports }) }, others, networks),
      );
      continue;
    }
    if (given.networks !== undefined)
      report("error", "network_mode", " cannot be combined with networks");
    const isPublished = mode === "bridge";
    if (!isPublished && ports.length > 0)
      report("warn", "ports", ` is ignored with network_mode: ${mode}, as by Compose`);
    // The space keeps this key from colliding with the keys of the file's networks.
    const key = `mode ${mode}`;
    networks.set(key, { name: mode, external: true });
    services.set(name, {
      ...service,
      ports: isPublished ? ports : [],
      networks: new Map([[key, null]]),
    });
  }
  return { ...model, networks, services };
}

/** Files often have an `ipv6_address` that nothing needs, so one that cannot work does not stop the deployment. */
function withUsableIpv6(
  service: ComposeService,
  definitions: ReadonlyMap<string, ComposeNetwork>,
  warn: (text: string) => void,
): ComposeService {
  if (service.networks === undefined) return service;
  const networks = new Map(service.networks);
  for (const [key, attachment] of service.networks) {
    const { ipv6_address: address, ...others } = attachment ?? {};
    if (!address || canAllocate(address, definitions.get(key))) continue;
    warn(
      `.${key}.ipv6_address is ignored: it needs enable_ipv6, and must be among the first ${ADDRESSES_MAX} addresses of a subnet in ipam.config`,
    );
    networks.set(key, others);
  }
  return { ...service, networks };
}

function canAllocate(address: string, network: ComposeNetwork | undefined): boolean {
  if (network?.enable_ipv6 !== true) return false;
  return (network.ipam?.config ?? []).some(({ subnet = "" }) => {
    const range = parseRange(subnet);
    const offset = range && offsetIn(range, address);
    return offset !== undefined && offset <= ADDRESSES_MAX;
  });
}

function linksOf({ links = [] }: ComposeService): [service: string, alias: string][] {
  return links.map((link) => {
    const [service = "", alias = service] = link.split(":");
    return [service, alias];
  });
}

/** As in Compose, a link is also a dependency. */
function withLinkedFirst(service: ComposeService): ComposeService {
  const linked = linksOf(service).map(([name]) => [name, {}] as const);
  return { ...service, depends_on: new Map([...linked, ...(service.depends_on ?? [])]) };
}

function withAliases(
  service: ComposeService,
  added: readonly string[],
  definitions: ReadonlyMap<string, ComposeNetwork>,
): ComposeService {
  const networks = networksOf(service).map((key) => {
    const attachment = service.networks?.get(key) ?? {};
    const hasNames = !PREDEFINED_NETWORKS.includes(definitions.get(key)?.name ?? "");
    const aliases = [...new Set([...(attachment.aliases ?? []), ...(hasNames ? added : [])])];
    return [key, { ...attachment, aliases }] as const;
  });
  return { ...service, networks: new Map(networks) };
}
