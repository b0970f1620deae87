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
import type { ImageRequest } from "../model/image-request.js";
import { NODE_ROLES, type NodeRole } from "../model/node.js";
import type { Probe, ProbeResult } from "../model/probe.js";
import type { TrustedRoots } from "../model/trusted-roots.js";
import { assignmentSetConverter, dependenciesConverter } from "./assignment-codec.js";
import type { AgentMessage, ManagerMessage } from "./dispatcher-messages.js";
import { isPort, parseHostPort } from "./host-port.js";
import type { WireObject } from "./object-codec.js";
import { isSet, messageType } from "./protos.js";
import { ANY_NODE, type Codec, type StreamMethod, type UnaryMethod } from "./rpc-method.js";
import type { StreamTarget } from "./stream-target.js";
import { taskStatusConverter } from "./task-codec.js";

const SERVICE = "/skep.dispatcher.v1.Dispatcher";

export const SESSION: StreamMethod<AgentMessage, ManagerMessage> = {
  kind: "stream",
  path: `${SERVICE}/Session`,
  callers: ANY_NODE,
  request: agentMessageCodec(),
  response: managerMessageCodec(),
};

/** Called by a node that leaves the cluster, after it has stopped and removed all of its tasks. */
export const LEAVE: UnaryMethod<Record<string, never>, Record<string, never>> = {
  kind: "unary",
  path: `${SERVICE}/Leave`,
  callers: ANY_NODE,
  request: messageType("skep.dispatcher.v1.LeaveRequest"),
  response: messageType("skep.dispatcher.v1.LeaveResponse"),
};

interface WireFence {
  epoch: number;
  term: number;
  sequence: number;
}

interface WireEngineHealth {
  away: boolean;
  reason: string;
}

interface WireAgentMessage {
  hello?: {
    descriptionJson: string;
    fence: WireFence | null;
    fresh: boolean;
    address: string;
    engine?: WireEngineHealth | null;
    sendsLogs: boolean;
    acceptsTunnels: boolean;
    acceptsVolumes: boolean;
    followsRoot: boolean;
    prefetchesImages: boolean;
    probePort: number;
    silentManager: string;
  } | null;
  probeResult?: ProbeResult | null;
  heartbeat?: object | null;
  statuses?: {
    batch: number;
    updates: readonly { taskId: string; status: WireObject }[];
  } | null;
  descriptionJson?: string | null;
  resend?: object | null;
  engine?: WireEngineHealth | null;
  networksApplied?: { sequence: number } | null;
}

function agentMessageCodec(): Codec<AgentMessage> {
  const wireType = messageType<WireAgentMessage>("skep.dispatcher.v1.AgentMessage");
  return {
    encode: (message) => wireType.encode(agentMessageToWire(message)),
    decode: (bytes) => agentMessageFromWire(wireType.decode(bytes)),
  };
}

function agentMessageToWire(message: AgentMessage): WireAgentMessage {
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
        prefetchesImages: message.images === "prefetch",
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
      return { networksApplied: { sequence: message.sequence } };
    case "resend-assignments":
      return { resend: {} };
  }
}

function agentMessageFromWire(wire: WireAgentMessage): AgentMessage {
  if (isSet(wire.heartbeat)) return { kind: "heartbeat" };
  if (isSet(wire.statuses)) {
    const updates = wire.statuses.updates.map(({ taskId, status }) => ({
      taskId: taskId as TaskId,
      status: taskStatusConverter.fromMessage(status),
    }));
    return { kind: "statuses", batch: wire.statuses.batch, updates };
  }
  if (isSet(wire.hello)) {
    const { address, descriptionJson, engine, fence, fresh } = wire.hello;
    const { acceptsTunnels, acceptsVolumes, followsRoot, sendsLogs } = wire.hello;
    const { prefetchesImages, probePort, silentManager } = wire.hello;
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
      ...(isPort(probePort) && { probePort }),
      ...(silentManager !== "" && { silentManager }),
    };
  }
  if (isSet(wire.engine)) return { kind: "engine", health: engineFromWire(wire.engine) };
  if (isSet(wire.networksApplied)) {
    return { kind: "networks-applied", sequence: wire.networksApplied.sequence };
  }
  if (isSet(wire.probeResult)) {
    const { daemonAnswers, hostAnswers, nodeId, probeId } = wire.probeResult;
    return { kind: "probe-result", probeId, nodeId, hostAnswers, daemonAnswers };
  }
  if (isSet(wire.resend)) return { kind: "resend-assignments" };
  if (isSet(wire.descriptionJson)) {
    return { kind: "description", description: descriptionFromWire(wire.descriptionJson) };
  }
  throw new InvalidArgumentError("unknown kind of agent message");
}

function engineToWire(health: EngineHealth): WireEngineHealth {
  return health.kind === "away"
    ? { away: true, reason: health.reason }
    : { away: false, reason: "" };
}

function engineFromWire(wire: WireEngineHealth | null | undefined): EngineHealth {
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

interface WireManagerMessage {
  welcome?: { sessionId: string; fence: WireFence | null; heartbeatPeriodMs: number } | null;
  assignments?: WireObject | null;
  dependencies?: WireObject | null;
  managers?: { addresses: readonly string[] } | null;
  role?: { role: string } | null;
  statusesStored?: { batch: number } | null;
  heartbeatReceived?: { heartbeatPeriodMs?: number | null; clusterSize?: number | null } | null;
  removed?: { fence: WireFence | null } | null;
  connectLogs?: StreamTarget | null;
  connectTunnel?: StreamTarget | null;
  connectVolume?: StreamTarget | null;
  prefetch?: ImageRequest | null;
  probe?: Probe | null;
  trust?: TrustedRoots | null;
}

function managerMessageCodec(): Codec<ManagerMessage> {
  const wireType = messageType<WireManagerMessage>("skep.dispatcher.v1.ManagerMessage");
  return {
    encode: (message) => wireType.encode(managerMessageToWire(message)),
    decode: (bytes) => managerMessageFromWire(wireType.decode(bytes)),
  };
}

function managerMessageToWire(message: ManagerMessage): WireManagerMessage {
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
    case "prefetch":
      return { prefetch: message.request };
    case "probe":
      return { probe: message };
    case "trust": {
      const { issuerPem, rootPem, spreadMs } = message;
      return { trust: { issuerPem, rootPem, spreadMs } };
    }
  }
}

function managerMessageFromWire(wire: WireManagerMessage): ManagerMessage {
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
  if (isSet(wire.prefetch)) return { kind: "prefetch", request: { ...wire.prefetch } };
  if (isSet(wire.probe)) return { kind: "probe", ...probeFromWire(wire.probe) };
  if (isSet(wire.trust)) return { kind: "trust", ...wire.trust };
  throw new InvalidArgumentError("unknown kind of manager message");
}

function assignmentsFromWire(wire: WireObject): AssignmentSet {
  fenceFromWire(wire["fence"] as WireFence | null);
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
function fenceFromWire(wire: WireFence | null): Fence {
  if (wire === null) throw new InvalidArgumentError("the message has no fence");
  return {
    epoch: wire.epoch,
    term: wire.term,
    sequence: wire.sequence,
  };
}
