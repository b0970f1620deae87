/** Validates the swarm spec and the requests to initialize and join a swarm. */
import ipaddr from "ipaddr.js";

import type {
  SwarmInitRequest,
  SwarmJoinRequest,
  SwarmSpec,
} from "../../../../shared/docker-api/swarm-spec.js";
import {
  InvalidArgumentError,
  UnimplementedError,
} from "../../../../shared/errors/cluster-error.js";
import { MalformedRequestError } from "../../../../shared/errors/malformed-request.js";
import type { DataPath } from "../../../../shared/model/cluster.js";
import { valueProblem } from "../../../../shared/model/settings/setting.js";
import { TRUST } from "../../../../shared/model/settings/table/trust.js";
import { checkSettings } from "./check-settings.js";

const CLUSTER_NAME = "default";
/** A certificate lasts at least one hour. With a shorter life, a host that was offline for a while could not reconnect. */
const CERT_EXPIRY_MIN_NS = 3600e9;

/** IANA's range of registered ports. */
const DATA_PATH_PORT_MIN = 1_024;
const DATA_PATH_PORT_MAX = 49_151;
const DEFAULT_SUBNET_BITS = 24;
/** Smaller subnets have too few addresses for one gateway per node. */
const SUBNET_BITS_MAX = 29;

/** @throws InvalidArgumentError, UnimplementedError */
export function checkSwarmSpec(spec: SwarmSpec): void {
  if ((spec.Name ?? CLUSTER_NAME) !== CLUSTER_NAME) {
    throw new InvalidArgumentError("modification of cluster name is not allowed");
  }
  const expiry = spec.CAConfig?.NodeCertExpiry ?? 0;
  if (expiry !== 0 && expiry < CERT_EXPIRY_MIN_NS) {
    throw new InvalidArgumentError("minimum certificate expiry time is: 1h0m0s");
  }
  if ((spec.Dispatcher?.HeartbeatPeriod ?? 0) < 0) {
    throw new InvalidArgumentError("heartbeat time period cannot be a negative duration");
  }
  checkSettings(spec);
  if (spec.TaskDefaults?.LogDriver !== undefined) {
    throw new UnimplementedError("a log driver for all tasks is not available yet");
  }
}

/** @throws MalformedRequestError, InvalidArgumentError, UnimplementedError */
export function checkInit(request: SwarmInitRequest): void {
  checkListenAddress(request.ListenAddr);
  if ((request.Spec?.Name ?? "") !== "" && request.Spec?.Name !== CLUSTER_NAME) {
    throw new MalformedRequestError(`swarm spec must be named "${CLUSTER_NAME}"`);
  }
  checkDataPathPort(request.DataPathPort ?? 0);
  checkPools(request.DefaultAddrPool ?? [], request.SubnetSize || DEFAULT_SUBNET_BITS);
  const { Name: _empty, ...spec } = request.Spec ?? {};
  checkSwarmSpec(spec);
  for (const setting of TRUST.settings) {
    const problem = valueProblem(setting, spec.Labels?.[setting.label]);
    if (problem) throw new InvalidArgumentError(`invalid label ${setting.label}: ${problem}`);
  }
  const { ExternalCAs = [], SigningCACert = "", SigningCAKey = "" } = spec.CAConfig ?? {};
  if (SigningCAKey !== "" && SigningCACert === "") {
    throw new InvalidArgumentError(
      "if a signing CA key is provided, the signing CA cert must also be provided",
    );
  }
  if (ExternalCAs.length === 0 && (SigningCACert === "" || SigningCAKey !== "")) return;
  throw new UnimplementedError(
    'a swarm begins with a root certificate whose key it has: change to an external CA afterwards with "swarm ca --rotate --ca-cert FILE --external-ca …"',
  );
}

/** Docker's clients request autolock in either place. */
export function isAutolocked({ AutoLockManagers, Spec }: SwarmInitRequest): boolean {
  return AutoLockManagers === true || Spec?.EncryptionConfig?.AutoLockManagers === true;
}

/**
 * The networks of a swarm keep their addresses and their port when a new cluster is forced.
 * @throws InvalidArgumentError
 */
export function checkSameDataPath(request: SwarmInitRequest, present: DataPath): void {
  const { DataPathPort: port = 0, DefaultAddrPool: pools = [], SubnetSize: bits = 0 } = request;
  const refuse = (option: string, value: number | string): never => {
    throw new InvalidArgumentError(
      `--${option} cannot be changed with --force-new-cluster: the swarm has ${value}`,
    );
  };
  if (port !== 0 && port !== present.port) refuse("data-path-port", present.port);
  if (pools.length > 0 && pools.join() !== present.addressPools.join())
    refuse("default-addr-pool", present.addressPools.join());
  // Docker's command line always sends the default.
  if (![0, DEFAULT_SUBNET_BITS, present.subnetBits].includes(bits))
    refuse("default-addr-pool-mask-length", present.subnetBits);
}

/** @throws MalformedRequestError */
export function checkJoin(request: SwarmJoinRequest): void {
  checkListenAddress(request.ListenAddr);
  const remotes = request.RemoteAddrs ?? [];
  if (remotes.length === 0) {
    throw new MalformedRequestError("at least 1 RemoteAddr is required to join");
  }
  if (remotes.includes("")) {
    throw new MalformedRequestError('invalid remoteAddr "": invalid empty address');
  }
}

/** 0 means the default port. The message is Docker's. */
function checkDataPathPort(port: number): void {
  if (port === 0 || (port >= DATA_PATH_PORT_MIN && port <= DATA_PATH_PORT_MAX)) return;
  throw new MalformedRequestError(
    `Datapath port number is not in valid range (${DATA_PATH_PORT_MIN}-${DATA_PATH_PORT_MAX}) : ${port}`,
  );
}

/** Address pools, from which networks get subnets with prefixes of `subnetBits`. */
function checkPools(pools: readonly string[], subnetBits: number): void {
  if (pools.length === 0) return;
  if (subnetBits > SUBNET_BITS_MAX) {
    throw new MalformedRequestError(`subnet size is out of range: ${subnetBits}`);
  }
  for (const pool of pools) {
    if (!ipaddr.isValidCIDR(pool)) throw new MalformedRequestError(`invalid CIDR: "${pool}"`);
    if (subnetBits >= ipaddr.parseCIDR(pool)[1]) continue;
    throw new MalformedRequestError(
      `invalid CIDR: "${pool}". Subnet size is too small for pool: ${subnetBits}`,
    );
  }
  // Subnets for IPv6 are always chosen by the user.
  if (pools.every((pool) => ipaddr.parseCIDR(pool)[0].kind() === "ipv6"))
    throw new MalformedRequestError(`no IPv4 address pool among ${pools.join(", ")}`);
}

function checkListenAddress(address: string | undefined): void {
  if (address === undefined || address === "") {
    throw new MalformedRequestError('invalid ListenAddr "": invalid empty address');
  }
}

/** Only these labels are checked, so that a stored label never blocks another change. */
export function changedLabels(
  present: SwarmSpec | undefined,
  { Labels = {} }: SwarmSpec,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(Labels).filter(([key, text]) => text !== present?.Labels?.[key]),
  );
}
