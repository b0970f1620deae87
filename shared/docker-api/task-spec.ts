/** A task template: container, resources, placement and restart policy of a service's tasks. */
import { type Static, Type } from "@sinclair/typebox";

import { ContainerSpec } from "./container-spec.js";
import { Driver } from "./driver.js";
import { Platform } from "./platform.js";
import { Limit, ResourceObject } from "./resources.js";
import {
  choice,
  Flag,
  Int64,
  Nanoseconds,
  struct,
  Text,
  TextList,
  TextMap,
  Uint64,
} from "./schema.js";

export const PluginPrivilege = struct({ Name: Text, Description: Text, Value: TextList });
export type PluginPrivilege = Static<typeof PluginPrivilege>;

export const PluginSpec = struct({
  Name: Text,
  Remote: Text,
  Disabled: Flag,
  PluginPrivilege: Type.Array(PluginPrivilege),
});
export type PluginSpec = Static<typeof PluginSpec>;

/**
 * Set by the server only, for a container that was attached to a network and belongs to no service.
 */
export const NetworkAttachmentSpec = struct({ ContainerID: Text });
export type NetworkAttachmentSpec = Static<typeof NetworkAttachmentSpec>;

export const ResourceRequirements = struct({
  Limits: Limit,
  Reservations: ResourceObject,
  SwapBytes: Int64,
  MemorySwappiness: Int64,
});
export type ResourceRequirements = Static<typeof ResourceRequirements>;

export const RestartPolicy = struct({
  Condition: choice("none", "on-failure", "any"),
  Delay: Nanoseconds,
  /** 0 means unlimited. */
  MaxAttempts: Uint64,
  /** Time window in which attempts are counted; 0 means no window. */
  Window: Nanoseconds,
});
export type RestartPolicy = Static<typeof RestartPolicy>;

export const PlacementPreference = struct({ Spread: struct({ SpreadDescriptor: Text }) });
export type PlacementPreference = Static<typeof PlacementPreference>;

export const Placement = struct({
  Constraints: TextList,
  Preferences: Type.Array(PlacementPreference),
  /** The limit per node; 0 means as many as fit. */
  MaxReplicas: Uint64,
  Platforms: Type.Array(Platform),
});
export type Placement = Static<typeof Placement>;

export const NetworkAttachmentConfig = struct({
  /** A network's id or name. */
  Target: Text,
  Aliases: TextList,
  DriverOpts: TextMap,
});
export type NetworkAttachmentConfig = Static<typeof NetworkAttachmentConfig>;

export const TaskSpec = struct({
  PluginSpec,
  ContainerSpec,
  NetworkAttachmentSpec,
  Resources: ResourceRequirements,
  RestartPolicy,
  Placement,
  /** Incremented by clients to replace every task without another change. */
  ForceUpdate: Uint64,
  Runtime: Text,
  Networks: Type.Array(NetworkAttachmentConfig),
  LogDriver: Driver,
});
export type TaskSpec = Static<typeof TaskSpec>;
