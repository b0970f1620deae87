/** The objects of a stack in a cluster, in a form that is the same on Skep and on Docker Swarm. */
import { readdirSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";

import type { Network } from "../../shared/docker-api/network.js";
import type { ServiceSpec } from "../../shared/docker-api/service-spec.js";
import { eventually } from "../e2e/eventually.js";
import { type ApiCall, filtered, requestApi } from "../setup/api-client.js";
import type { StackCase } from "./stack-cases.js";

/** The version with which the expected results were recorded. */
export const API_VERSION = "1.41";

/** In an order in which they can be removed. */
const KINDS = ["services", "secrets", "configs", "networks"] as const;

/** The cluster assigns ports from here on. */
const ASSIGNED_PORT_MIN = 30_000;

export interface ClusterObject {
  readonly kind: (typeof KINDS)[number];
  readonly id: string;
  readonly name: string;
}

export type StackState = Record<ClusterObject["kind"], Record<string, unknown>>;

interface Port {
  readonly Protocol?: string;
  readonly TargetPort?: number;
  readonly PublishedPort?: number;
  readonly PublishMode?: string;
}

interface Service {
  readonly Spec: ServiceSpec;
  readonly PreviousSpec?: ServiceSpec;
  readonly Endpoint?: { readonly Ports?: readonly Port[] };
}

interface Listed extends Partial<Network> {
  readonly ID?: string;
  readonly Spec?: { readonly Name: string };
}

export function callCluster<T>(socket: string, call: ApiCall): Promise<T> {
  return requestApi<T>(socket, { ...call, path: `/v${API_VERSION}${call.path}` });
}

/** @param stack undefined for all objects of the cluster */
export async function objectsOf(socket: string, stack?: string): Promise<ClusterObject[]> {
  const found: ClusterObject[] = [];
  for (const kind of KINDS) {
    for (const one of await list<Listed>(socket, kind, stack)) {
      if (kind === "networks" && (one.Scope !== "swarm" || one.Ingress === true)) continue;
      found.push({ kind, id: one.ID ?? one.Id ?? "", name: one.Spec?.Name ?? one.Name ?? "" });
    }
  }
  return found;
}

/**
 * The objects as `inspect` shows them, without ids, times, versions and assigned addresses.
 * @param earlier the `specs` of the call before a second deployment
 */
export async function stackState(
  socket: string,
  stackCase: StackCase,
  earlier: ReadonlyMap<string, unknown> = new Map(),
): Promise<{ state: StackState; specs: Map<string, unknown> }> {
  const services = await eventually("the ports are assigned", async () => {
    const listed = await list<Service>(socket, "services", stackCase.stack);
    return listed.every(hasItsPorts) ? listed : undefined;
  });
  const names = await namesById(socket, services);
  const state: StackState = { services: {}, networks: {}, secrets: {}, configs: {} };
  const specs = new Map<string, unknown>();
  const objects = await objectsOf(socket, stackCase.stack);
  for (const { kind, id, name } of objects.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = `/${kind}/${id}${kind === "services" ? "?insertDefaults=true" : ""}`;
    const full = portable(await callCluster(socket, { path }), names, stackCase.folder);
    if (kind === "services") {
      const listed = services.find(({ Spec }) => Spec.Name === name);
      const stored = portable(listed, names, stackCase.folder) as Service;
      specs.set(name, stored.Spec);
      state.services[name] = serviceState(full as Service, stored.PreviousSpec, earlier.get(name));
    } else if (kind === "networks") state.networks[name] = networkState(full as Network, stackCase);
    else state[kind][name] = { Spec: (full as Listed).Spec };
  }
  return { state, specs };
}

/** Without values that mean the same as an absent one. */
export function withoutEmpty(value: unknown, key?: string): unknown {
  if (Array.isArray(value))
    return value.length === 0 ? undefined : value.map((one) => withoutEmpty(one));
  if (value === null) return undefined;
  if (value === false || value === 0) return key === "Init" || key === "status" ? value : undefined;
  if (typeof value !== "object") return value;
  const entries = Object.entries<unknown>({ ...value })
    .map(([name, one]) => [name, key === "Mode" ? (one ?? undefined) : withoutEmpty(one, name)])
    .filter(([, one]) => one !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

async function list<T>(socket: string, kind: string, stack: string | undefined): Promise<T[]> {
  const label = stack === undefined ? [] : [`com.docker.stack.namespace=${stack}`];
  const path = label.length === 0 ? `/${kind}` : filtered(`/${kind}`, { label });
  return (await callCluster<T[] | null>(socket, { path })) ?? [];
}

function hasItsPorts({ Spec, Endpoint }: Service): boolean {
  const wanted: readonly Port[] = Spec.EndpointSpec?.Ports ?? [];
  const assigned = Endpoint?.Ports ?? [];
  const fits = (one: Port, other: Port): boolean =>
    one.Protocol === other.Protocol &&
    one.TargetPort === other.TargetPort &&
    one.PublishMode === other.PublishMode &&
    (one.PublishedPort ?? other.PublishedPort) === other.PublishedPort;
  return (
    wanted.length === assigned.length &&
    wanted.every((one) => assigned.some((other) => fits(one, other)))
  );
}

async function namesById(socket: string, services: Service[]): Promise<Map<string, string>> {
  const names = new Map((await objectsOf(socket)).map(({ id, name }) => [id, name]));
  for (const { Target: id = "" } of services.flatMap((s) => s.Spec.TaskTemplate?.Networks ?? [])) {
    if (names.has(id)) continue;
    // The network `host` is in no list.
    const path = `/networks/${id}?scope=swarm`;
    names.set(id, (await callCluster<{ Name: string }>(socket, { path })).Name);
  }
  return names;
}

/** With names in place of ids, and `{dir}` in place of the folder. */
function portable(value: unknown, names: ReadonlyMap<string, string>, folder: string): unknown {
  if (typeof value === "string") return names.get(value) ?? value.replaceAll(folder, "{dir}");
  if (Array.isArray(value)) return value.map((one) => portable(one, names, folder)).sort(byFile);
  if (value === null || typeof value !== "object") return value;
  const entries = Object.entries(value).map(([key, one]) => [key, portable(one, names, folder)]);
  return Object.fromEntries(entries);
}

/** The docker CLI sends the secrets and configs of a service in no order. */
function byFile(...pair: [unknown, unknown]): number {
  const [a, b] = pair.map((one) => (one as { File?: { Name: string } } | null)?.File?.Name);
  if (a === undefined || b === undefined) return 0;
  return a < b ? -1 : 1;
}

function serviceState({ Spec, Endpoint }: Service, previous: unknown, earlier: unknown): object {
  const Ports = (Endpoint?.Ports ?? []).map((port) =>
    (port.PublishedPort ?? 0) >= ASSIGNED_PORT_MIN ? { ...port, PublishedPort: "any" } : port,
  );
  if (previous === undefined) return { Spec, Ports };
  const isSame = isDeepStrictEqual(withoutEmpty(previous), withoutEmpty(earlier));
  return { Spec, Ports, PreviousSpec: isSame ? "the Spec before the change" : previous };
}

/** Only subnets that the stack files name are kept. */
function networkState(network: Network, stackCase: StackCase): object {
  const { Name, Driver, Scope, EnableIPv6, Internal, Attachable, Ingress, Labels, IPAM } = network;
  const subnets: readonly unknown[] = readdirSync(stackCase.folder)
    .filter((file) => /\.ya?ml$/.test(file))
    .flatMap((file) => stackCase.text(file).match(/[0-9a-f.:]+\/\d+/g) ?? []);
  const Config = (IPAM?.Config ?? [])
    .filter(({ Subnet }) => subnets.includes(Subnet))
    .map(({ Subnet }) => ({ Subnet }));
  const Options = Object.fromEntries(
    Object.entries(network.Options ?? {}).filter(([key]) => !key.endsWith(".vxlanid_list")),
  );
  const flags = { EnableIPv6, Internal, Attachable, Ingress };
  return { Name, Driver, Scope, ...flags, Labels, Options, IPAM: { ...IPAM, Config } };
}
