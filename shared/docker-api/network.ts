/** Networks: the create request and the representations of the engine and the cluster. */
import { type Static, Type } from "@sinclair/typebox";

import { Driver } from "./driver.js";
import { ObjectVersion } from "./object-version.js";
import {
  Flag,
  mapOf,
  reply,
  struct,
  Text,
  TextList,
  TextMap,
  Timestamp,
  Uint64,
} from "./schema.js";

export const ConfigReference = struct({ Network: Text });
export type ConfigReference = Static<typeof ConfigReference>;

export const IPAMConfig = struct({
  Subnet: Text,
  IPRange: Text,
  Gateway: Text,
  AuxiliaryAddresses: TextMap,
});
export type IPAMConfig = Static<typeof IPAMConfig>;

export const IPAM = struct({ Driver: Text, Config: Type.Array(IPAMConfig), Options: TextMap });
export type IPAM = Static<typeof IPAM>;

export const PeerInfo = struct({ Name: Text, IP: Text });
export type PeerInfo = Static<typeof PeerInfo>;

const NETWORK_DETAILS = {
  Created: Timestamp,
  Scope: Text,
  Driver: Text,
  EnableIPv4: Flag,
  EnableIPv6: Flag,
  IPAM,
  Internal: Flag,
  Attachable: Flag,
  Ingress: Flag,
  ConfigFrom: ConfigReference,
  ConfigOnly: Flag,
  Options: TextMap,
  Labels: TextMap,
  Peers: Type.Array(PeerInfo),
};

export const Network = reply({ Name: Text, Id: Text }, NETWORK_DETAILS);
export type Network = Static<typeof Network>;

export const NetworkSummary = Network;
export type NetworkSummary = Network;

export const EndpointResource = struct({
  Name: Text,
  EndpointID: Text,
  MacAddress: Text,
  IPv4Address: Text,
  IPv6Address: Text,
});
export type EndpointResource = Static<typeof EndpointResource>;

/**
 * With `verbose=true`: the addresses of a service and its tasks on the network. `VIP` and
 * `EndpointIP` are one address each; on a network with IPv6 the lists, which are extensions to
 * Docker's API, have both.
 */
export const NetworkServiceInfo = struct({
  VIP: Text,
  VirtualIPs: TextList,
  /** Extension: the name and the addresses that lead only to the primary. */
  Primary: struct({ Alias: Text, VirtualIPs: TextList }),
  /** Extension: the other names of the service on this network. */
  Aliases: TextList,
  Ports: TextList,
  LocalLBIndex: Uint64,
  Tasks: Type.Array(
    struct({
      Name: Text,
      EndpointID: Text,
      EndpointIP: Text,
      EndpointIPs: TextList,
      Info: TextMap,
    }),
  ),
});
export type NetworkServiceInfo = Static<typeof NetworkServiceInfo>;

export const SubnetStatus = struct({ IPsInUse: Uint64, DynamicIPsAvailable: Uint64 });
export type SubnetStatus = Static<typeof SubnetStatus>;

export const IPAMStatus = struct({ Subnets: mapOf(SubnetStatus) });
export type IPAMStatus = Static<typeof IPAMStatus>;

export const NetworkStatus = struct({ IPAM: IPAMStatus });
export type NetworkStatus = Static<typeof NetworkStatus>;

export const NetworkInspect = reply(
  { Name: Text, Id: Text },
  {
    ...NETWORK_DETAILS,
    Containers: mapOf(EndpointResource),
    Services: mapOf(NetworkServiceInfo),
    Status: NetworkStatus,
  },
);
export type NetworkInspect = Static<typeof NetworkInspect>;

export const NetworkCreateRequest = struct({
  Name: Text,
  Driver: Text,
  Scope: Text,
  Internal: Flag,
  Attachable: Flag,
  Ingress: Flag,
  ConfigOnly: Flag,
  ConfigFrom: ConfigReference,
  IPAM,
  EnableIPv4: Flag,
  EnableIPv6: Flag,
  Options: TextMap,
  Labels: TextMap,
});
export type NetworkCreateRequest = Static<typeof NetworkCreateRequest>;

/** Body of `POST /skep/v1/networks/{id}/update`, an extension to Docker's API. */
export const NetworkUpdateRequest = struct({ AddSubnets: Type.Array(IPAMConfig) });
export type NetworkUpdateRequest = Static<typeof NetworkUpdateRequest>;

/** The body of `POST /skep/v1/networks/{id}/encryption`, which begins a switch. */
export const NetworkEncryptionRequest = Type.Object({ Encrypted: Flag });
export type NetworkEncryptionRequest = Static<typeof NetworkEncryptionRequest>;

export interface NetworkEncryption {
  readonly Encrypted: boolean;
  readonly Switching: boolean;
  /** The hosts of the network that a switch does not wait for. */
  readonly DownNodes: readonly string[];
  /** What the switch waits for. */
  readonly Waiting?: string;
  /** Why the last switch was given up. */
  readonly Failure?: string;
}

export const NetworkCreateResponse = reply({ Id: Text, Warning: Text }, {});
export type NetworkCreateResponse = Static<typeof NetworkCreateResponse>;

export const NetworkPruneResponse = struct({ NetworksDeleted: TextList });
export type NetworkPruneResponse = Static<typeof NetworkPruneResponse>;

const ClusterIPAM = struct({
  Driver,
  Configs: Type.Array(struct({ Subnet: Text, Range: Text, Gateway: Text })),
});

/**
 * A network in a task's attachments. The API description gives it the fields of `Network`, but the
 * engine writes the cluster's format (`ID`, `Spec`, `IPAMOptions`), which Traefik and Prometheus
 * read.
 */
export const AttachedNetwork = struct({
  ID: Text,
  Version: ObjectVersion,
  CreatedAt: Timestamp,
  UpdatedAt: Timestamp,
  Spec: struct({
    Name: Text,
    Labels: TextMap,
    DriverConfiguration: Driver,
    IPv6Enabled: Flag,
    Internal: Flag,
    Attachable: Flag,
    Ingress: Flag,
    IPAMOptions: ClusterIPAM,
    ConfigFrom: ConfigReference,
    Scope: Text,
  }),
  DriverState: Driver,
  IPAMOptions: ClusterIPAM,
});
export type AttachedNetwork = Static<typeof AttachedNetwork>;

export interface NetworkRoutes {
  "GET /networks": { response: readonly Network[] };
  "GET /networks/:id": { response: NetworkInspect };
  "POST /networks/create": { body: NetworkCreateRequest; response: NetworkCreateResponse };
  "POST /networks/prune": { response: NetworkPruneResponse };
  "DELETE /networks/:id": { response: undefined };
  "POST /skep/v1/networks/:id/update": { body: NetworkUpdateRequest; response: undefined };
  "GET /skep/v1/networks/:id/encryption": { response: NetworkEncryption };
  "POST /skep/v1/networks/:id/encryption": { body: NetworkEncryptionRequest; response: undefined };
}
