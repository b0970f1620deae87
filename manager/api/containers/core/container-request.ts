/**
 * Parses a request that creates a container, and rewrites it for cluster networks: finds the
 * networks that the engine may not have, and builds the body that the engine gets once their
 * addresses are allocated. All other fields stay unchanged.
 */
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import {
  ENDPOINTS_SINCE_MINOR,
  staticAddresses,
} from "../../../../shared/model/engine-endpoint.js";

export type Fields = Readonly<Record<string, unknown>>;

/** One network in a container request. */
export interface NamedNetwork {
  /** An id or a name. */
  readonly target: string;
  readonly aliases: readonly string[];
  /** Requested addresses, at most one per family. */
  readonly wanted: readonly string[];
}

/** The container's endpoint on a cluster network, with the engine's name of the network. */
export interface EngineEndpoint {
  readonly engineName: string;
  readonly addresses: readonly string[];
  readonly mac: string;
  readonly aliases?: readonly string[];
  /** This host's addresses on the network, where its DNS server listens. */
  readonly gateways: readonly string[];
}

/**
 * How the engine accepts endpoints. `each`: all of them at create, each with a MAC address.
 * `first`: one at create, with the container's MAC address. `derived`: one at create, and the
 * engine derives the MAC address from the IP address, as Skep does; a given MAC address would be
 * kept for networks that are connected later.
 */
export type EndpointFormat = "each" | "first" | "derived";

/**
 * @param requestMinor minor API version of the request
 * @param engineMinor newest minor API version of the engine
 */
export function endpointFormatFor(requestMinor: number, engineMinor: number): EndpointFormat {
  if (requestMinor >= ENDPOINTS_SINCE_MINOR) return "each";
  return engineMinor >= ENDPOINTS_SINCE_MINOR ? "first" : "derived";
}

/**
 * A driver option that keeps the aliases of an endpoint for `inspect`. As aliases, the engine's DNS
 * would resolve them to this container only, although others in the cluster may share them.
 */
export const ALIASES_OPTION = "skep.aliases";

const LOCAL_NETWORKS: ReadonlySet<string> = new Set([
  "",
  "default",
  "bridge",
  "host",
  "none",
  "nat",
]);

/**
 * The networks that a request names, that of its network mode first; without the predefined local
 * ones.
 */
export function namedNetworks(body: Fields): readonly NamedNetwork[] {
  const endpoints = endpointsOf(body);
  const mode = textOf(fieldsOf(body["HostConfig"])["NetworkMode"]);
  const names = new Set([mode, ...Object.keys(endpoints)]);
  return [...names]
    .filter((name) => !LOCAL_NETWORKS.has(name) && !name.startsWith("container:"))
    .map((target) => namedNetwork(target, fieldsOf(endpoints[target])));
}

export function namedNetwork(target: string, endpoint: Fields): NamedNetwork {
  const { Aliases: aliases, IPAMConfig: ipam } = endpoint;
  const { IPv4Address: ipv4, IPv6Address: ipv6 } = fieldsOf(ipam);
  const wanted = [textOf(ipv4), textOf(ipv6)].filter((address) => address !== "");
  return { target, aliases: textsOf(aliases), wanted };
}

/** @throws MalformedRequestError for a MAC address on a cluster network, which derives its own */
export function checkEndpoints(body: Fields, clusterNetworks: readonly NamedNetwork[]): void {
  for (const { target } of clusterNetworks)
    checkEndpoint(target, fieldsOf(endpointsOf(body)[target]));
}

/** @throws MalformedRequestError for a MAC address */
export function checkEndpoint(target: string, { MacAddress: mac }: Fields): void {
  if (textOf(mac) !== "") throw macNotAllowed(target);
}

/** The request for the engine, with as many networks as it accepts at create. */
export interface RewrittenRequest {
  readonly body: Fields;
  /** Networks to connect after the create. */
  readonly remaining: readonly EngineEndpoint[];
}

/** @param endpoints keyed by the network's id or name as the user wrote it */
export function rewriteRequest(
  body: Fields,
  endpoints: ReadonlyMap<string, EngineEndpoint>,
  labels: Readonly<Record<string, string>>,
  format: EndpointFormat,
): RewrittenRequest {
  if (endpoints.size === 0) return { body, remaining: [] };
  if (textOf(body["MacAddress"]) !== "") throw macNotAllowed([...endpoints.keys()].join(", "));
  const acceptsAll = format === "each";
  const host = fieldsOf(body["HostConfig"]);
  const mode = textOf(host["NetworkMode"]);
  // An engine that accepts one network gets that of the container's network mode, if it is a
  // cluster network.
  const atOnce = [...endpoints].filter(([target]) => acceptsAll || target === mode);
  const mac = format === "first" ? atOnce[0]?.[1].mac : undefined;
  const engineEndpoints: Record<string, unknown> = {};
  for (const [name, endpoint] of Object.entries(endpointsOf(body)))
    if (!endpoints.has(name)) engineEndpoints[name] = endpoint;
  for (const [name, endpoint] of atOnce)
    engineEndpoints[endpoint.engineName] = endpointConfig(
      endpoint,
      format,
      fieldsOf(endpointsOf(body)[name]),
    );
  const gateways = [...endpoints.values()].flatMap((endpoint) => endpoint.gateways);
  return {
    body: {
      ...body,
      ...(mac !== undefined && { MacAddress: mac }),
      Labels: { ...fieldsOf(body["Labels"]), ...labels },
      HostConfig: {
        ...host,
        NetworkMode: endpoints.get(mode)?.engineName ?? mode,
        Dns: [...gateways, ...textsOf(host["Dns"])],
      },
      NetworkingConfig: { ...fieldsOf(body["NetworkingConfig"]), EndpointsConfig: engineEndpoints },
    },
    remaining: [...endpoints.values()].filter(
      (endpoint) => !atOnce.some(([, taken]) => taken === endpoint),
    ),
  };
}

/**
 * The endpoint's part of a create or connect request.
 * @param sent the same part of the user's request
 */
export function endpointConfig(
  { addresses, aliases = [], mac }: EngineEndpoint,
  format: EndpointFormat,
  sent: Fields = {},
): Fields {
  const DriverOpts = { ...fieldsOf(sent["DriverOpts"]), [ALIASES_OPTION]: aliases.join(" ") };
  return {
    ...sent,
    ...("Aliases" in sent && { Aliases: [] }),
    ...(aliases.length > 0 && { DriverOpts }),
    IPAMConfig: staticAddresses(addresses),
    ...(format === "each" && { MacAddress: mac }),
  };
}

/** The DNS servers that the user set with `--dns`. */
export function resolversOf(body: Fields): readonly string[] {
  return textsOf(fieldsOf(body["HostConfig"])["Dns"]);
}

/** @throws MalformedRequestError */
export function parseFields(text: string): Fields {
  let value: unknown;
  try {
    value = text.trim() === "" ? {} : JSON.parse(text);
  } catch {
    throw new MalformedRequestError("invalid JSON in the request body");
  }
  if (typeof value === "object" && value !== null && !Array.isArray(value)) return { ...value };
  throw new MalformedRequestError("the request body is not a JSON object");
}

/** Every host derives a container's MAC address from its IP address. */
function macNotAllowed(target: string): MalformedRequestError {
  return new MalformedRequestError(
    `a container on network ${target} gets its MAC address from the network: omit --mac-address`,
  );
}

export function endpointsOf(body: Fields): Fields {
  return fieldsOf(fieldsOf(body["NetworkingConfig"])["EndpointsConfig"]);
}

export function fieldsOf(value: unknown): Fields {
  return typeof value === "object" && value !== null ? (value as Fields) : {};
}

export function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}

function textsOf(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
}
