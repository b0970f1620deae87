/**
 * Adapts a request that creates a container to the host's engine. Clients send all fields of the
 * API version that Skep announces, and an older engine would ignore those that it does not know.
 */
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import { ENDPOINTS_SINCE_MINOR } from "../../../../shared/model/engine-endpoint.js";
import {
  containerFeatures,
  describeRequirement,
  type EngineFeature,
} from "../../../../shared/model/engine-features.js";
import { endpointsOf, type Fields, fieldsOf, textOf } from "./container-request.js";

const ANNOTATIONS = { what: "--annotation", apiMinor: 43 };
const ENDPOINT_MAC = {
  what: "a MAC address on a network other than the container's first",
  apiMinor: ENDPOINTS_SINCE_MINOR,
};
const GATEWAY_PRIORITY = { what: "the option gw-priority of a network", apiMinor: 48 };

/**
 * @param engineMinor newest minor API version of the engine
 * @returns `body` itself if the engine needs no other
 * @throws MalformedRequestError the engine would ignore an option
 */
export function adaptToEngine(body: Fields, engineMinor: number): Fields {
  const missing = featuresOf(body).find(({ apiMinor }) => apiMinor > engineMinor);
  if (missing !== undefined) throw unsupported(missing, engineMinor);
  return engineMinor < ENDPOINTS_SINCE_MINOR ? withContainerMac(body, engineMinor) : body;
}

/** @throws MalformedRequestError the engine would ignore an option of `network connect` */
export function checkConnect({ GwPriority = 0, MacAddress }: Fields, engineMinor: number): void {
  const features = [];
  if (textOf(MacAddress) !== "") features.push(ENDPOINT_MAC);
  if (GwPriority !== 0) features.push(GATEWAY_PRIORITY);
  const missing = features.find(({ apiMinor }) => apiMinor > engineMinor);
  if (missing !== undefined) throw unsupported(missing, engineMinor);
}

function featuresOf(body: Fields): readonly EngineFeature[] {
  const host = fieldsOf(body["HostConfig"]);
  const mounts = Array.isArray(host["Mounts"]) ? host["Mounts"].map(fieldsOf) : [];
  const endpoints = Object.values(endpointsOf(body)).map(fieldsOf);
  return [
    ...containerFeatures(mounts, fieldsOf(body["Healthcheck"])),
    ...(Object.keys(fieldsOf(host["Annotations"])).length > 0 ? [ANNOTATIONS] : []),
    ...(endpoints.some(({ GwPriority: priority = 0 }) => priority !== 0) ? [GATEWAY_PRIORITY] : []),
  ];
}

/** Older engines take one MAC address, for the container's network mode. */
function withContainerMac(body: Fields, engineMinor: number): Fields {
  const endpoints = endpointsOf(body);
  const withMac = Object.entries(endpoints)
    .map(([network, endpoint]) => ({ network, mac: textOf(fieldsOf(endpoint)["MacAddress"]) }))
    .filter(({ mac }) => mac !== "");
  const [first] = withMac;
  if (first === undefined) return body;
  const mode = textOf(fieldsOf(body["HostConfig"])["NetworkMode"]);
  const isFirst = first.network === mode || Object.keys(endpoints).length === 1;
  if (withMac.length > 1 || !isFirst) throw unsupported(ENDPOINT_MAC, engineMinor);
  return { ...body, MacAddress: first.mac };
}

function unsupported(feature: EngineFeature, engineMinor: number): MalformedRequestError {
  return new MalformedRequestError(
    `${describeRequirement(feature)}, and the engine of this host has API 1.${engineMinor}`,
  );
}
