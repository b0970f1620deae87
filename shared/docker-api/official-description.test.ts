import { readFileSync } from "node:fs";

import type { TSchema } from "@sinclair/typebox";
import { expect, test } from "vitest";
import { parse } from "yaml";

import {
  compareDescription,
  type Description,
} from "../../test/description/compare-description.js";
import { describeWithShared } from "../../test/setup/requirements.js";
import * as config from "./config.js";
import * as container from "./container-spec.js";
import * as driver from "./driver.js";
import * as endpoint from "./endpoint.js";
import * as events from "./events.js";
import * as mount from "./mount.js";
import * as network from "./network.js";
import * as node from "./node-spec.js";
import * as version from "./object-version.js";
import * as platform from "./platform.js";
import * as replies from "./replies.js";
import * as resources from "./resources.js";
import * as secret from "./secret.js";
import * as service from "./service-spec.js";
import * as swarm from "./swarm-spec.js";
import * as system from "./system.js";
import * as task from "./task.js";
import * as taskSpec from "./task-spec.js";
import * as tls from "./tls-info.js";

/** Our schemas by their names in the API description. */
const SCHEMAS = {
  Commit: system.Commit,
  Config: config.Config,
  ConfigReference: network.ConfigReference,
  ConfigSpec: config.ConfigSpec,
  ContainerStatus: task.ContainerStatus,
  ContainerdInfo: system.ContainerdInfo,
  ClusterInfo: swarm.ClusterInfo,
  DeviceInfo: system.DeviceInfo,
  Driver: driver.Driver,
  EndpointPortConfig: endpoint.EndpointPortConfig,
  EndpointResource: network.EndpointResource,
  EndpointSpec: endpoint.EndpointSpec,
  EngineDescription: node.EngineDescription,
  ErrorResponse: replies.ErrorResponse,
  EventActor: events.EventActor,
  EventMessage: events.EventMessage,
  FirewallInfo: system.FirewallInfo,
  GenericResources: resources.GenericResources,
  HealthConfig: container.HealthConfig,
  IDResponse: replies.IDResponse,
  IPAM: network.IPAM,
  IPAMConfig: network.IPAMConfig,
  IPAMStatus: network.IPAMStatus,
  IndexInfo: system.IndexInfo,
  JoinTokens: swarm.JoinTokens,
  Limit: resources.Limit,
  LocalNodeState: system.LocalNodeState,
  ManagerStatus: node.ManagerStatus,
  Mount: mount.Mount,
  MountType: mount.MountType,
  NRIInfo: system.NRIInfo,
  Network: network.Network,
  NetworkAttachment: task.NetworkAttachment,
  NetworkAttachmentConfig: taskSpec.NetworkAttachmentConfig,
  NetworkCreateRequest: network.NetworkCreateRequest,
  NetworkCreateResponse: network.NetworkCreateResponse,
  NetworkInspect: network.NetworkInspect,
  NetworkPruneResponse: network.NetworkPruneResponse,
  NetworkStatus: network.NetworkStatus,
  NetworkSummary: network.NetworkSummary,
  Node: node.Node,
  NodeDescription: node.NodeDescription,
  NodeSpec: node.NodeSpec,
  NodeState: node.NodeState,
  NodeStatus: node.NodeStatus,
  ObjectVersion: version.ObjectVersion,
  PeerInfo: network.PeerInfo,
  PeerNode: system.PeerNode,
  Platform: platform.Platform,
  PluginPrivilege: taskSpec.PluginPrivilege,
  PluginsInfo: system.PluginsInfo,
  PortStatus: task.PortStatus,
  Reachability: node.Reachability,
  RegistryServiceConfig: system.RegistryServiceConfig,
  ResourceObject: resources.ResourceObject,
  Runtime: system.Runtime,
  Secret: secret.Secret,
  SecretSpec: secret.SecretSpec,
  Service: service.Service,
  ServiceCreateResponse: service.ServiceCreateResponse,
  ServiceSpec: service.ServiceSpec,
  ServiceUpdateResponse: service.ServiceUpdateResponse,
  SubnetStatus: network.SubnetStatus,
  Swarm: swarm.Swarm,
  SwarmInfo: system.SwarmInfo,
  SwarmInitRequest: swarm.SwarmInitRequest,
  SwarmJoinRequest: swarm.SwarmJoinRequest,
  SwarmSpec: swarm.SwarmSpec,
  SwarmUnlockRequest: swarm.SwarmUnlockRequest,
  SystemInfo: system.SystemInfo,
  SystemVersion: system.SystemVersion,
  TLSInfo: tls.TLSInfo,
  Task: task.Task,
  TaskSpec: taskSpec.TaskSpec,
  TaskState: task.TaskState,
  TaskStatus: task.TaskStatus,
  UnlockKeyResponse: swarm.UnlockKeyResponse,
} satisfies Record<string, TSchema>;

/** Properties of the API description that our schemas omit, with the reason. */
const LEFT_OUT: Readonly<Record<string, string>> = {
  "IDResponse.Id": "the engine writes ID",
  "NetworkAttachment.Network.Name": "the engine writes the cluster's own form: it is in Spec",
  "NetworkAttachment.Network.Id": "the engine writes ID",
  "NetworkAttachment.Network.Created": "the engine writes CreatedAt",
  "NetworkAttachment.Network.Scope": "in Spec",
  "NetworkAttachment.Network.Driver": "DriverState",
  "NetworkAttachment.Network.EnableIPv4": "not in the cluster's own form",
  "NetworkAttachment.Network.EnableIPv6": "Spec.IPv6Enabled",
  "NetworkAttachment.Network.IPAM": "IPAMOptions",
  "NetworkAttachment.Network.Internal": "in Spec",
  "NetworkAttachment.Network.Attachable": "in Spec",
  "NetworkAttachment.Network.Ingress": "in Spec",
  "NetworkAttachment.Network.ConfigFrom": "in Spec",
  "NetworkAttachment.Network.ConfigOnly": "a network that only configures others is never attached",
  "NetworkAttachment.Network.Options": "DriverState.Options",
  "NetworkAttachment.Network.Labels": "in Spec",
  "NetworkAttachment.Network.Peers": "only an engine's own network shows them",
  "TaskSpec.ContainerSpec.HealthCheck": "the engine and its clients spell it Healthcheck",
};

/**
 * Properties of our schemas that the API description lacks. Most are written by the engine or sent
 * by its clients.
 */
const ADDED: Readonly<Record<string, string>> = {
  "IDResponse.ID": "the engine writes it",
  "NetworkAttachment.Network.CreatedAt": "the cluster's own form",
  "NetworkAttachment.Network.DriverState": "the cluster's own form",
  "NetworkAttachment.Network.ID": "the cluster's own form; Traefik and Prometheus read it",
  "NetworkAttachment.Network.IPAMOptions": "the cluster's own form",
  "NetworkAttachment.Network.Spec": "the cluster's own form",
  "NetworkAttachment.Network.UpdatedAt": "the cluster's own form",
  "NetworkAttachment.Network.Version": "the cluster's own form",
  "NodeDescription.ContainerOptions": "ours: what the host offers to container options",
  "NodeDescription.Disk": "ours: why the node takes no new tasks",
  "NodeDescription.RebootDueSince": "ours: for the problem node.reboot",
  "NodeDescription.Protection": "ours: the memory for tasks, and recent kills",
  "NodeDescription.Ports": "ours: the ports that services must not take",
  "NodeDescription.Volumes": "ours: where tasks find the content of their volumes",
  "NodeDescription.RestoredVolumes": "ours: which copy of a volume replaces the others",
  "NodeDescription.VolumeDetails": "ours: the id, labels and options of each volume",
  "NodeDescription.DirectoryUses": "ours: the slots that have used directories of the host",
  "NodeDescription.NetworkMounts": "ours: the network file systems of the host",
  "NodeDescription.AnonymousVolumes": "ours: the anonymous volumes that outlast their tasks",
  "NodeDescription.Pool": "ours: whether the host can keep volumes with a standby",
  "NodeDescription.Replications": "ours: the state of each standby, and the snapshots of the host",
  "NodeDescription.Network": "ours: host routes and the address for overlay traffic",
  "NodeDescription.Release": "ours: the release of Skep and the state format that it reads",
  "ManagerStatus.Locked": "ours: skep node ls shows which managers wait for skep swarm unlock",
  "NodeSpec.DrainDeadline": "ours: skep node drain --deadline",
  "SwarmSpec.Orchestration.PlacementStrategy": "ours: skep swarm update --placement-strategy",
  "SwarmSpec.Orchestration.NodeAvoidance": "ours: skep swarm update --avoid-failures",
  "SwarmSpec.Orchestration.OrphanAfter": "ours: skep swarm update --orphan-after",
  "SwarmSpec.Orchestration.RestartBackOff": "ours: skep swarm update --back-off-limit",
  "SwarmSpec.Orchestration.StopPatience": "ours: skep swarm update --stop-patience",
  "SwarmSpec.Dispatcher.SilenceLimit": "ours: skep swarm update --silence-limit",
  "SwarmSpec.Dispatcher.SessionLimit": "ours: skep swarm update --session-limit",
  "SwarmSpec.Dispatcher.EngineLimit": "ours: skep swarm update --engine-limit",
  "SwarmSpec.Orchestration.Rebalance": "ours: skep swarm update --rebalance",
  "Service.UpdateStatus.Canaries": "ours: skep service update --canary",
  "Service.RebalanceStatus": "ours: skep service rebalance",
  "Service.ScheduleStatus": "ours: skep service create --schedule",
  "ResourceObject.Pids": "ours: the scheduler counts the processes that a node can have",
  "Service.PreviousSpec": "the target of a rollback",
  "SwarmInfo.Warnings": "docker info prints them",
  "SwarmInitRequest.AutoLockManagers": "docker swarm init --autolock sends it",
  "SwarmInitRequest.Availability": "docker swarm init --availability sends it",
  "SwarmJoinRequest.Availability": "docker swarm join --availability sends it",
  "PortStatus.Ports[].HostAddresses": "ours: the addresses to which the port is bound",
  "NodeSpec.DrainIgnoresMinAvailable": "ours: the drain does not wait for minimums",
  "Service.AvailabilityStatus": "ours: the minimum of ready tasks, and what waits for it",
  "NodeStatus.DrainWaits": "ours: the minimums that hold back the drain",
  "TaskStatus.NotReady": "ours: why the task fails its readiness check",
  "TaskStatus.Role": "ours: whether the task is the primary",
  "TaskStatus.RoleDetail": "ours: why the task is not the primary",
  "TaskStatus.NodeDown": "ours: the state is only the last one that was reported",
  "TaskSpec.ContainerSpec.Healthcheck": "the engine and its clients use this spelling",
};

describeWithShared("the official description", "docker-api/swarm-openapi.yaml", (path) => {
  const description = parse(readFileSync(path, "utf8")) as Description;
  const differences = compareDescription(description, SCHEMAS);
  const known = { ...LEFT_OUT, ...ADDED };

  test("matches our schemas except for the listed differences", () => {
    const unexpected = differences.filter((one) => !Object.hasOwn(known, one.path));
    expect(unexpected.map(({ message }) => message)).toEqual([]);
  });

  test.each([
    ["missing", LEFT_OUT],
    ["added", ADDED],
  ])("all exceptions for %s properties are needed", (what, exceptions) => {
    const needed = differences.filter((one) => one.what === what).map((one) => one.path);
    expect(Object.keys(exceptions).filter((one) => !needed.includes(one))).toEqual([]);
  });

  test("a property removed from a real schema is reported", () => {
    const { Replicas: _removed, ...others } = service.ReplicatedService.properties;
    const replicated = { ...service.ReplicatedService, properties: others };
    const mode = service.ServiceMode.properties;
    const spec = service.ServiceSpec.properties;
    const mutated = {
      ...service.ServiceSpec,
      properties: {
        ...spec,
        Mode: { ...service.ServiceMode, properties: { ...mode, Replicated: replicated } },
      },
    };
    const found = compareDescription(description, { ...SCHEMAS, ServiceSpec: mutated });
    expect(found.map((one) => one.path)).toContain("ServiceSpec.Mode.Replicated.Replicas");
  });
});
