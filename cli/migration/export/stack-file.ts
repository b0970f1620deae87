/** Writes the services of a stack as a file that `docker stack deploy` reads. */
import type { Config } from "../../../shared/docker-api/config.js";
import {
  type CompleteServiceSpec,
  completeServiceSpec,
} from "../../../shared/docker-api/defaults.js";
import type { NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import { omitUndefined, undefinedIfEmpty } from "../../omit-undefined.js";
import { yamlText } from "../../stacks/print-yaml.js";
import { scopedName } from "../../stacks/specs/stack-names.js";
import type { ClusterObjects } from "../cluster-objects.js";
import { routeFiles } from "../route-files.js";
import { composeService } from "./compose-service.js";
import { type ComposeSection, composeVolumes } from "./compose-volumes.js";
import { type StackKeys, stackKeys } from "./object-keys.js";

/** The folder for the data of configs, relative to the stack file. */
export const CONFIG_FOLDER = "configs";

export interface StackFile {
  readonly text: string;
  /** The names of the networks that the file defines. */
  readonly networks: readonly string[];
  /** The configs that the file defines, with their data. */
  readonly configs: readonly Config[];
  /** What has to exist before the stack is deployed. */
  readonly external: ExternalObjects;
}

export interface ExternalObjects {
  readonly networks: readonly string[];
  readonly secrets: readonly string[];
  readonly configs: readonly string[];
}

type Objects = Pick<ClusterObjects, "networks" | "configs">;

/** @param services specs with names instead of ids */
export function stackFile(
  stack: string,
  services: readonly ServiceSpec[],
  objects: Objects,
): StackFile {
  const keys = stackKeys(stack);
  const specs = services.map((spec) => completeServiceSpec(spec));
  const entries = specs.map((spec): [string, ComposeSection] => {
    const name = serviceKey(stack, spec.Name ?? "");
    return [name, composeService(name, spec, keys)];
  });
  const used = usedObjects(specs);
  const networks = ownNetworks(stack, objects.networks).filter(({ Name: name = "" }) =>
    used.networks.includes(name),
  );
  const configs = objects.configs.filter(({ Spec: spec }) => spec.Labels?.[STACK_LABEL] === stack);
  const external = {
    networks: without(
      used.networks,
      networks.map(({ Name: name }) => name),
    ),
    secrets: used.secrets,
    configs: without(
      used.configs,
      configs.map(({ Spec: spec }) => spec.Name),
    ),
  };
  const sections = {
    services: Object.fromEntries(entries),
    networks: {
      ...definitions(networks, ({ Name: name = "" }) => name, keys.networks, composeNetwork),
      ...externalDefinitions(external.networks, keys.networks),
    },
    volumes: composeVolumes(
      specs.flatMap(({ TaskTemplate: task }) => task.ContainerSpec?.Mounts ?? []),
      keys,
    ),
    secrets: externalDefinitions(external.secrets, keys.secrets),
    configs: {
      ...definitions(configs, ({ Spec: spec }) => spec.Name ?? "", keys.configs, composeConfig),
      ...externalDefinitions(external.configs, keys.configs),
    },
  };
  const filled = Object.entries(sections).filter(([, section]) => Object.keys(section).length > 0);
  const version = formatVersion(entries.map(([, service]) => service));
  return {
    text: withEscapedVariables({ version, ...Object.fromEntries(filled) }),
    networks: networks.map(({ Name: name = "" }) => name),
    configs,
    external,
  };
}

/** The objects that the specs use, by name. */
function usedObjects(specs: readonly CompleteServiceSpec[]): ExternalObjects {
  const containers = specs.map(({ TaskTemplate: task }) => task.ContainerSpec ?? {});
  const networks = specs.flatMap(({ TaskTemplate: task }) => task.Networks ?? []);
  const secrets = containers.flatMap(({ Secrets: references = [] }) => references);
  const configs = containers.flatMap(({ Configs: references = [] }) => references);
  const routed = routeFiles(specs);
  return {
    networks: unique(networks.map(({ Target: name = "" }) => name)),
    secrets: unique([...secrets.map(({ SecretName: name = "" }) => name), ...routed.secrets]),
    configs: unique([...configs.map(({ ConfigName: name = "" }) => name), ...routed.configs]),
  };
}

/** Returns a service's name without the name of its stack, which `docker stack` adds again. */
export function serviceKey(stack: string, name: string): string {
  const prefix = scopedName(stack, "");
  return name.startsWith(prefix) ? name.slice(prefix.length) : name;
}

function unique(names: readonly string[]): string[] {
  return [...new Set(names)].toSorted();
}

function without(names: readonly string[], removed: readonly (string | undefined)[]): string[] {
  return names.filter((name) => !removed.includes(name));
}

/** The stack's networks that format v3 can describe; it knows no IPv6, gateways and address ranges. */
function ownNetworks(
  stack: string,
  networks: readonly NetworkCreateRequest[],
): NetworkCreateRequest[] {
  return networks.filter(
    ({ Labels: labels, EnableIPv6: hasIpv6, IPAM: { Options: options, Config: subnets } = {} }) =>
      labels?.[STACK_LABEL] === stack &&
      hasIpv6 !== true &&
      options === undefined &&
      (subnets ?? []).every((subnet) => Object.keys(subnet).join() === "Subnet"),
  );
}

function definitions<T>(
  objects: readonly T[],
  nameOf: (object: T) => string,
  keys: StackKeys["networks"],
  compose: (object: T) => ComposeSection,
): Record<string, ComposeSection> {
  const entries = objects.map((object) => {
    const name = nameOf(object);
    return [keys.keyOf(name), { ...keys.nameFor(name), ...compose(object) }] as const;
  });
  // The default network needs no definition.
  return Object.fromEntries(
    entries.filter(([key, definition]) => key !== "default" || Object.keys(definition).length > 0),
  );
}

function externalDefinitions(
  names: readonly string[],
  keys: StackKeys["networks"],
): Record<string, ComposeSection> {
  return Object.fromEntries(names.map((name) => [keys.keyOf(name), { name, external: true }]));
}

function composeNetwork(network: NetworkCreateRequest): ComposeSection {
  const { Driver: driver, IPAM: ipam } = network;
  return omitUndefined({
    driver: driver === "overlay" ? undefined : driver,
    driver_opts: network.Options,
    internal: network.Internal,
    attachable: network.Attachable,
    ipam:
      ipam &&
      omitUndefined({
        driver: ipam.Driver,
        config: ipam.Config?.map(({ Subnet: subnet }) => ({ subnet })),
      }),
    labels: ownLabels(network.Labels),
  });
}

function composeConfig({ Spec: spec }: Config): ComposeSection {
  return omitUndefined({
    file: `./${CONFIG_FOLDER}/${spec.Name ?? ""}`,
    template_driver: spec.Templating?.Name,
    labels: ownLabels(spec.Labels),
  });
}

function ownLabels(labels: Readonly<Record<string, string>> = {}): ComposeSection | undefined {
  const { [STACK_LABEL]: _, ...own } = labels;
  return undefinedIfEmpty(own);
}

/** Keys that the format has only from a version on; an older `docker` refuses newer versions. */
const NEWER_KEYS = [
  ["3.13", /"(oom_score_adj|driver_opts)":/],
  ["3.12", /"start_interval":/],
  ["3.9", /"pids":/],
] as const;

function formatVersion(services: readonly ComposeSection[]): string {
  const text = JSON.stringify(services);
  return NEWER_KEYS.find(([, key]) => key.test(text))?.[0] ?? "3.8";
}

/** `$` starts a variable in every value of a stack file, but not in keys. */
function withEscapedVariables(value: unknown): string {
  const escaped: unknown = JSON.parse(JSON.stringify(value), (_key, held: unknown) =>
    typeof held === "string" ? held.replaceAll("$", "$$$$") : held,
  );
  return yamlText(escaped);
}
