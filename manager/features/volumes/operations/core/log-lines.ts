/** What the leader logs about operations on volumes: their begin, the moment of a takeover, and their end. */
import { nodeHostname } from "../../../../../shared/model/node.js";
import type { LogFields } from "../../../../../shared/ports/logger.js";
import type { VolumeOperation } from "../../../../../shared/records/volume-operation.js";
import type { LogLine } from "../../../../leader/operations/core/step.js";
import {
  backupLogOf,
  findVolume,
} from "../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  type Committed,
  isCommitted,
  isFromStandby,
} from "../../../../scheduling/volumes/core/model/operation-kinds.js";
import { currentCopy } from "../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreEvent } from "../../../../store/core/change.js";
import type { StoreView } from "../../../../store/core/view.js";
import { recordChange } from "../../../../store/records/core/read-records.js";
import { findCopy } from "./copies.js";

/** @param view the state after the event */
export function logLineOf(view: StoreView, event: StoreEvent): LogLine | undefined {
  const { after, before } = recordChange(event) ?? {};
  const former = before?.kind === "volume-operation" ? before.facts : undefined;
  if (after?.kind !== "volume-operation") return former && endLine(view, former);
  const { facts, updatedAtMs } = after;
  if (former === undefined) return beginLine(view, facts);
  if (!isFromStandby(facts) || isCommitted(former) || !isCommitted(facts)) return undefined;
  return takeoverLine(view, facts, updatedAtMs);
}

function beginLine(view: StoreView, operation: VolumeOperation): LogLine {
  const volume = findVolume(view, operation.volumes[0] ?? "");
  const fields = { ...fieldsOf(view, operation), from: volume && currentCopy(volume)?.hostname };
  return { fields, message: `${titleOf(operation)} began` };
}

function takeoverLine(view: StoreView, operation: Committed, atMs: number): LogLine {
  const part = operation.parts.find(({ source }) => source === "standby");
  const { hostname, unsentSinceMs } = (part && findCopy(view, part.key, part.formerId)) ?? {};
  const standbyAgeMs = unsentSinceMs === undefined ? undefined : atMs - unsentSinceMs;
  const fields = { ...fieldsOf(view, operation), from: hostname, standbyAgeMs };
  return { fields, message: "a standby took over" };
}

function endLine(view: StoreView, operation: VolumeOperation): LogLine {
  const ended = operation.volumes
    .flatMap((key) => backupLogOf(view, key).history)
    .find(({ id }) => id === operation.id);
  const fields = fieldsOf(view, operation);
  const title = titleOf(operation);
  if (ended === undefined) return { fields, message: `${title} made way for another` };
  const { endedAtMs, message, result, startedAtMs } = ended;
  return {
    fields: { ...fields, result, detail: message, durationMs: endedAtMs - startedAtMs },
    message: `${title} ended`,
  };
}

function titleOf(operation: VolumeOperation): string {
  return isFromStandby(operation) ? "a failover" : "a volume operation";
}

function fieldsOf(
  view: StoreView,
  { by, id, nodeId, operation, volumes }: VolumeOperation,
): LogFields {
  const node = nodeId && view.node(nodeId);
  return { operationId: id, operation, by, volumes, node: node && nodeHostname(node) };
}
