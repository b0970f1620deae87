/**
 * The labels that identify a task's container. The Swarm labels exist for tools that read them
 * (Traefik, Prometheus, log collectors); the Skep labels name the agent that owns the container,
 * and an agent only touches its own.
 */
import type { ClusterId, TaskId } from "../../../shared/model/ids.js";
import { ENGINE_NETWORK_LABEL, ENGINE_NETWORK_NAME_LABEL } from "../../../shared/model/network.js";
import type { NetworkAttachment } from "../../network/network-plane.js";
import type { EngineIdentity, TaskRun } from "../engine.js";

const CLUSTER = "skep.cluster.id";
const NODE = "skep.node.id";
const TASK = "skep.task.id";
const ATTACHMENT = "skep.attachment.id";
const SERVICE_ID = "com.docker.swarm.service.id";
const TASK_NAME = "com.docker.swarm.task.name";
const ALIASES = "skep.attachment.aliases";

/** System labels override the user's. */
export function taskLabels(
  run: TaskRun,
  identity: EngineIdentity,
  name: string,
): Record<string, string> {
  return {
    [CLUSTER]: identity.clusterId,
    [NODE]: identity.nodeId,
    [TASK]: run.taskId,
    "com.docker.swarm.node.id": identity.nodeId,
    [SERVICE_ID]: run.serviceId,
    "com.docker.swarm.service.name": run.template.serviceName,
    "com.docker.swarm.task": "",
    "com.docker.swarm.task.id": run.taskId,
    [TASK_NAME]: name,
  };
}

/** The service and the slot (`db.1`) of a task's container. */
export function slotOf(labels: Readonly<Record<string, string>>): {
  readonly ServiceID: string;
  readonly Slot: string;
} {
  const name = labels[TASK_NAME] ?? "";
  return { ServiceID: labels[SERVICE_ID] ?? "", Slot: name.slice(0, name.lastIndexOf(".")) };
}

export function networkLabels(
  { networkId, name }: Pick<NetworkAttachment, "networkId" | "name">,
  identity: EngineIdentity,
): Record<string, string> {
  return {
    [CLUSTER]: identity.clusterId,
    [NODE]: identity.nodeId,
    [ENGINE_NETWORK_LABEL]: networkId,
    [ENGINE_NETWORK_NAME_LABEL]: name,
  };
}

/** The cluster network's id, from the labels of an engine network. */
export function networkOf(
  labels: Readonly<Record<string, string>> | null | undefined,
): string | undefined {
  return labels?.[ENGINE_NETWORK_LABEL];
}

/**
 * Stored as a label instead of in the engine's network settings: the engine would resolve them
 * itself.
 */
export type AliasesByNetwork = Readonly<Record<string, readonly string[]>>;

/** The labels for a container that a user creates on cluster networks through the Skep API. */
export function attachmentLabels(
  attachmentId: TaskId,
  aliases: AliasesByNetwork,
  identity: EngineIdentity,
): Record<string, string> {
  return {
    [ALIASES]: JSON.stringify(aliases),
    [CLUSTER]: identity.clusterId,
    [NODE]: identity.nodeId,
    [ATTACHMENT]: attachmentId,
  };
}

/** @returns undefined if the container is not an attachment of this agent */
export function attachmentOf(
  labels: Readonly<Record<string, string>> | null | undefined,
  identity: EngineIdentity,
): TaskId | undefined {
  return isOwn(labels, identity) ? (labels?.[ATTACHMENT] as TaskId | undefined) : undefined;
}

/** Empty if the label is missing, invalid or another agent's. */
export function aliasesOf(
  labels: Readonly<Record<string, string>> | null | undefined,
  identity: EngineIdentity,
): AliasesByNetwork {
  const text = isOwn(labels, identity) ? labels?.[ALIASES] : undefined;
  try {
    return text === undefined ? {} : (JSON.parse(text) as AliasesByNetwork);
  } catch {
    return {};
  }
}

/** Filters of the engine's API that select what belongs to this agent. */
export function ownLabels(identity: EngineIdentity): string[] {
  return [`${CLUSTER}=${identity.clusterId}`, `${NODE}=${identity.nodeId}`];
}

export function taskLabel(taskId: TaskId): string {
  return `${TASK}=${taskId}`;
}

/** @returns undefined if the container is not a task of this agent. */
export function taskOf(
  labels: Readonly<Record<string, string>> | null | undefined,
  identity: Omit<EngineIdentity, "hostname">,
): TaskId | undefined {
  return isOwn(labels, identity) ? (labels?.[TASK] as TaskId | undefined) : undefined;
}

/**
 * Whether a container is a task of the cluster. That includes the tasks that this host had as
 * another node, before it joined again.
 */
export function isTaskOfCluster(
  labels: Readonly<Record<string, string>> | null | undefined,
  clusterId: ClusterId,
): boolean {
  return labels?.[CLUSTER] === clusterId && labels[TASK] !== undefined;
}

function isOwn(
  labels: Readonly<Record<string, string>> | null | undefined,
  identity: Omit<EngineIdentity, "hostname">,
): boolean {
  return labels?.[CLUSTER] === identity.clusterId && labels[NODE] === identity.nodeId;
}
