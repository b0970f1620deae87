/**
 * RPC methods of the dispatcher, which agents call on the leader (`proto/dispatcher.proto`), and
 * the conversion of their messages.
 */
import { isIP } from "node:net";

import { NodeDescription } from "../docker-api/node-spec.js";
import { checkShape } from "../docker-api/validate.js";
import { InvalidArgumentError } from "../errors/cluster-error.js";
import type { AssignmentSet } from "../model/assignment.js";
import type { EngineHealth } from "../model/engine-health.js";
import type { Fence } from "../model/fence.js";
import type { TaskId } from "../model/ids.js";
import { NODE_ROLES, type NodeRole } from "../model/node.js";
import type { Probe } from "../model/probe.js";
import type { RouterReport } from "../model/route-table.js";
import { assignmentSetConverter, dependenciesConverter } from "./assignment-codec.js";
import type { AgentMessage, ManagerMessage } from "./dispatcher-messages.js";
import { isPort, parseHostPort } from "./host-port.js";
import { converted, type Decoded, type Encodable, methodAt } from "./protocol.js";
import { isSet } from "./protos.js";
import { ANY_NODE, type Empty, type StreamMethod, type UnaryMethod } from "./rpc-method.js";
import { taskStatusConverter } from "./task-codec.js";

export const SESSION: StreamMethod<AgentMessage, ManagerMessage> = {
  ...methodAt("/skep.dispatcher.v1.Dispatcher/Session"),
  callers: ANY_NODE,
  keepalive: "heartbeats",
  request: converted("skep.dispatcher.v1.AgentMessage", agentMessageToWire, agentMessageFromWire),
  response: converted(
    "skep.dispatcher.v1.ManagerMessage",
    managerMessageToWire,
    managerMessageFromWire,
  ),
};

/** Called by a node that leaves the cluster, after it has stopped and removed all of its tasks. */
export const LEAVE: UnaryMethod<Empty, Empty> = {
  ...methodAt("/skep.dispatcher.v1.Dispatcher/Leave"),
  callers: ANY_NODE,
};

/** Called by a node whose host shuts down, after it has ended its session. */
export const SHUT_DOWN: UnaryMethod<Empty, Empty> = {
  ...methodAt("/skep.dispatcher.v1.Dispatcher/ShutDown"),
  callers: ANY_NODE,
};

function agentMessageToWire(message: AgentMessage): Encodable<"skep.dispatcher.v1.AgentMessage"> {
  switch (message.kind) {
    case "hello": {
      const { address = "", description, engine, fence, logs, memory, tunnels, volumes } = message;
      const descriptionJson = description === undefined ? "" : JSON.stringify(description);
      const flags = {
        fresh: memory === "none",
        sendsLogs: logs === "connect",
        acceptsTunnels: tunnels === "connect",
        acceptsVolumes: volumes === "connect",
        followsRoot: message.root === "follow",
        prefetchesImages: message.images !== undefined,
        prefetchesWithOptions: message.images === "prefetch-with-options",
        patchesNetworks: message.networks === "patch",
        probePort: message.probePort ?? 0,
        silentManager: message.silentManager ?? "",
      };
      return { hello: { descriptionJson, fence, engine: engineToWire(engine), address, ...flags } };
    }
    case "heartbeat":
      return { heartbeat: {} };
    case "probe-result":
      return { probeResult: message };
    case "statuses": {
      const updates = message.updates.map(({ taskId, status }) => ({
        taskId,
        status: taskStatusConverter.toMessage(status),
      }));
      return { statuses: { batch: message.batch, updates } };
    }
    case "description":
      return { descriptionJson: JSON.stringify(message.description) };
    case "engine":
      return { engine: engineToWire(message.health) };
    case "networks-applied":
      return { networksApplied: { sequence: message.sequence, busyTaskIds: message.busyTaskIds } };
    case "router-report":
      return { routerReport: message.report };
    case "resend-assignments":
      return { resend: {} };
  }
}

function agentMessageFromWire(wire: Decoded<"skep.dispatcher.v1.AgentMessage">): AgentMessage {
  if (isSet(wire.heartbeat)) return { kind: "heartbeat" };
  if (isSet(wire.statuses)) {
    const updates = wire.statuses.updates.map(({ taskId, status }) => {
      if (status === null)
        throw new InvalidArgumentError(`the report of task ${taskId} has no status`);
      return { taskId, status: taskStatusConverter.fromMessage(status) };
    });
    return { kind: "statuses", batch: wire.statuses.batch, updates };
  }
  if (isSet(wire.hello)) {
    const { address, descriptionJson, engine, fence, fresh } = wire.hello;
    const { acceptsTunnels, acceptsVolumes, followsRoot, sendsLogs } = wire.hello;
    const { patchesNetworks, prefetchesImages, probePort, silentManager } = wire.hello;
    return {
      kind: "hello",
      ...(descriptionJson !== "" && { description: descriptionFromWire(descriptionJson) }),
      engine: engineFromWire(engine),
      fence: fenceFromWire(fence),
      memory: fresh ? "none" : "kept",
      ...(address !== "" && { address: addressFromWire(address) }),
      ...(sendsLogs && { logs: "connect" }),
      ...(acceptsTunnels && { tunnels: "connect" }),
      ...(acceptsVolumes && { volumes: "connect" }),
      ...(followsRoot && { root: "follow" }),
      ...(prefetchesImages && { images: "prefetch" }),
      ...(wire.hello.prefetchesWithOptions && { images: "prefetch-with-options" }),
      ...(patchesNetworks && { networks: "patch" }),
      ...(isPort(probePort) && { probePort }),
      ...(silentManager !== "" && { silentManager }),
    };
  }
  if (isSet(wire.engine)) return { kind: "engine", health: engineFromWire(wire.engine) };
  if (isSet(wire.networksApplied)) {
    const { busyTaskIds, sequence } = wire.networksApplied;
    return { kind: "networks-applied", sequence, busyTaskIds: busyTaskIds as TaskId[] };
  }
  if (isSet(wire.probeResult)) {
    const { daemonAnswers, hostAnswers, nodeId, probeId } = wire.probeResult;
    return { kind: "probe-result", probeId, nodeId, hostAnswers, daemonAnswers };
  }
  if (isSet(wire.routerReport))
    return { kind: "router-report", report: wire.routerReport as RouterReport };
  if (isSet(wire.resend)) return { kind: "resend-assignments" };
  if (isSet(wire.descriptionJson)) {
    return { kind: "description", description: descriptionFromWire(wire.descriptionJson) };
  }
  throw new InvalidArgumentError("unknown kind of agent message");
}

function engineToWire(health: EngineHealth): Encodable<"skep.dispatcher.v1.EngineHealth"> {
  return health.kind === "away"
    ? { away: true, reason: health.reason }
    : { away: false, reason: "" };
}

function engineFromWire(
  wire: Decoded<"skep.dispatcher.v1.EngineHealth"> | null | undefined,
): EngineHealth {
  return isSet(wire) && wire.away ? { kind: "away", reason: wire.reason } : { kind: "answers" };
}

function addressFromWire(address: string): string {
  if (isIP(address) !== 0) return address;
  throw new InvalidArgumentError("the address of the host is not an IP address");
}

/** Validated here, because it comes from a remote host and is trusted from here on. */
function descriptionFromWire(json: string): NodeDescription {
  const checked = checkShape(NodeDescription, JSON.parse(json));
  if (checked.ok) return checked.value;
  throw new InvalidArgumentError(`the node's description: ${checked.message}`);
}

function managerMessageToWire(
  message: ManagerMessage,
): Encodable<"skep.dispatcher.v1.ManagerMessage"> {
  switch (message.kind) {
    case "welcome": {
      const { sessionId, fence, heartbeatPeriodMs } = message;
      return { welcome: { sessionId, fence, heartbeatPeriodMs } };
    }
    case "assignments":
      return { assignments: assignmentSetConverter.toMessage(message.set) };
    case "dependencies":
      return { dependencies: dependenciesConverter.toMessage(message.dependencies) };
    case "managers":
      return { managers: { addresses: message.addresses } };
    case "role":
      return { role: { role: message.role } };
    case "statuses-stored":
      return { statusesStored: { batch: message.batch } };
    case "heartbeat-received": {
      const { clusterSize, heartbeatPeriodMs } = message;
      return {
        heartbeatReceived: {
          ...(heartbeatPeriodMs && { heartbeatPeriodMs }),
          ...(isSet(clusterSize) && { clusterSize }),
        },
      };
    }
    case "removed":
      return { removed: { fence: message.fence } };
    case "connect-logs":
      return { connectLogs: { streamId: message.streamId, address: message.address } };
    case "connect-tunnel":
      return { connectTunnel: { streamId: message.streamId, address: message.address } };
    case "connect-volume":
      return { connectVolume: { streamId: message.streamId, address: message.address } };
    case "prefetch": {
      const { platform = "", pull = "" } = message.request;
      return { prefetch: { ...message.request, platform, pull } };
    }
    case "prefetch-network":
      return { prefetchNetworkId: message.networkId };
    case "routes":
      return { routeTableJson: message.tableJson };
    case "probe":
      return { probe: message };
    case "trust": {
      const { issuerPem, rootPem, spreadMs } = message;
      return { trust: { issuerPem, rootPem, spreadMs } };
    }
  }
}

function managerMessageFromWire(
  wire: Decoded<"skep.dispatcher.v1.ManagerMessage">,
): ManagerMessage {
  if (isSet(wire.heartbeatReceived)) {
    const { clusterSize, heartbeatPeriodMs } = wire.heartbeatReceived;
    return {
      kind: "heartbeat-received",
      ...(isSet(heartbeatPeriodMs) && { heartbeatPeriodMs }),
      ...(isSet(clusterSize) && { clusterSize }),
    };
  }
  if (isSet(wire.statusesStored)) {
    return { kind: "statuses-stored", batch: wire.statusesStored.batch };
  }
  if (isSet(wire.assignments)) {
    return { kind: "assignments", set: assignmentsFromWire(wire.assignments) };
  }
  if (isSet(wire.dependencies)) {
    const dependencies = dependenciesConverter.fromMessage(wire.dependencies);
    return { kind: "dependencies", dependencies };
  }
  if (isSet(wire.welcome)) {
    const { sessionId, fence, heartbeatPeriodMs } = wire.welcome;
    return { kind: "welcome", sessionId, fence: fenceFromWire(fence), heartbeatPeriodMs };
  }
  if (isSet(wire.removed)) return { kind: "removed", fence: fenceFromWire(wire.removed.fence) };
  if (isSet(wire.role)) return { kind: "role", role: roleFromWire(wire.role.role) };
  if (isSet(wire.managers)) return { kind: "managers", addresses: [...wire.managers.addresses] };
  if (isSet(wire.connectLogs)) return { kind: "connect-logs", ...wire.connectLogs };
  if (isSet(wire.connectTunnel)) return { kind: "connect-tunnel", ...wire.connectTunnel };
  if (isSet(wire.connectVolume)) return { kind: "connect-volume", ...wire.connectVolume };
  if (isSet(wire.prefetch)) {
    const { platform, pull, ...rest } = wire.prefetch;
    const request = { ...rest, ...(platform !== "" && { platform }), ...(pull !== "" && { pull }) };
    return { kind: "prefetch", request };
  }
  if (isSet(wire.prefetchNetworkId))
    return { kind: "prefetch-network", networkId: wire.prefetchNetworkId };
  if (isSet(wire.probe)) return { kind: "probe", ...probeFromWire(wire.probe) };
  if (isSet(wire.routeTableJson)) return { kind: "routes", tableJson: wire.routeTableJson };
  if (isSet(wire.trust)) return { kind: "trust", ...wire.trust };
  throw new InvalidArgumentError("unknown kind of manager message");
}

function assignmentsFromWire(wire: Decoded<"skep.dispatcher.v1.AssignmentSet">): AssignmentSet {
  // This throws if the set has no fence.
  fenceFromWire(wire.fence);
  return assignmentSetConverter.fromMessage(wire);
}

function probeFromWire({ address, nodeId, probeId }: Probe): Probe {
  if (isPort(parseHostPort(address).port)) return { probeId, nodeId, address };
  throw new InvalidArgumentError(`cannot probe "${address}": it has no valid port`);
}

function roleFromWire(text: string): NodeRole {
  const role = NODE_ROLES.find((known) => known === text);
  if (role === undefined) throw new InvalidArgumentError(`${text} is not a node role`);
  return role;
}

/** Without a fence, an outdated message could not be recognized. */
function fenceFromWire(wire: Decoded<"skep.dispatcher.v1.Fence"> | null): Fence {
  if (wire === null) throw new InvalidArgumentError("the message has no fence");
  return {
    epoch: wire.epoch,
    term: wire.term,
    sequence: wire.sequence,
  };
}
