/**
 * Ids of exec instances on other hosts contain the node, so that any manager can continue a command
 * that another one began: `ID.NODE`.
 */
import type { NodeId } from "../../../../shared/model/ids.js";

export interface RemoteExecId {
  /** The id as the node's engine knows it. */
  readonly id: string;
  readonly nodeId: NodeId;
}

export function formatExecId({ id, nodeId }: RemoteExecId): string {
  return `${id}.${nodeId}`;
}

/** @returns undefined for an id of the host's engine */
export function parseExecId(text: string): RemoteExecId | undefined {
  const [id = "", nodeId] = text.split(".");
  return nodeId === undefined ? undefined : { id, nodeId: nodeId as NodeId };
}
