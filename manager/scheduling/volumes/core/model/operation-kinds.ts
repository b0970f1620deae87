/**
 * The families of operations on volumes, and the questions that other code asks about an operation of any kind.
 * In memory, a field that a write has removed can still be present as undefined. So `in` alone answers none of them.
 */
import { operationNoun } from "../../../../../shared/model/operation-noun.js";
import type {
  DistributedBackup,
  DistributedRestore,
  DistributedRevert,
  LocalBackup,
  LocalRestore,
  LocalRevert,
  Move,
  Overwrite,
  Part,
  Recovery,
  Stop,
  Verification,
  VolumeOperation,
} from "../../../../../shared/records/volume-operation.js";

/** These operations make other copies current. */
export type Replacement = LocalRestore | LocalRevert | Move | Recovery;

/** These operations can replace a copy whose node is lost. */
export type Revoking = Exclude<Replacement, Move>;

/** A replacement whose parts have become the current copies. */
export type Committed = Replacement & Required<Pick<Replacement, "committed" | "nodeId" | "parts">>;

/** These operations have parts. */
export type Copying = LocalBackup | Replacement | Verification;

/** These operations overwrite replicated or shared data where it is. */
export type Overwriting = DistributedRestore | DistributedRevert;

export type Distributed = DistributedBackup | Overwriting;

export function isDistributed(operation: VolumeOperation): operation is Distributed {
  const access = "access" in operation ? operation.access : undefined;
  return access !== undefined;
}

export function isOverwriting(operation: VolumeOperation): operation is Overwriting {
  return isDistributed(operation) && operation.operation !== "backup";
}

export function isRecovery(operation: VolumeOperation): operation is Recovery {
  return (
    operation.operation === "restore" && operation.by === "recovery" && !isDistributed(operation)
  );
}

/** Whether the operation moves copies into the pool of their own node. */
export function isConversion(
  operation: VolumeOperation | undefined,
): operation is Move & { by: "standby" } {
  return operation?.operation === "move" && operation.by === "standby";
}

export function isFromStandby(operation: object): boolean {
  return "fromStandby" in operation && operation.fromStandby === true;
}

/** A replacement has its node and its parts before it commits. */
export function isCommitted(operation: VolumeOperation | undefined): operation is Committed {
  const committed = operation && "committed" in operation ? operation.committed : undefined;
  return committed !== undefined;
}

/** The name of the operation in a sentence. */
export function nounOf(operation: VolumeOperation): string {
  if (isConversion(operation)) return "conversion";
  return isFromStandby(operation) ? "takeover" : operationNoun(operation.operation);
}

export function isAutomatic(operation: VolumeOperation | undefined): boolean {
  return operation !== undefined && "isAutomatic" in operation && operation.isAutomatic;
}

/** Whether a user has cancelled the operation, which waits for the end of its load. */
export function isBeingCancelled(operation: VolumeOperation | undefined): boolean {
  return (
    operation !== undefined && isOverwriting(operation) && operation.cancelledAtMs !== undefined
  );
}

/** Whether the operation has chosen the time of a backup, so that it may have stored a snapshot. */
export function hasMoment(operation: VolumeOperation | undefined): boolean {
  const momentMs = operation && "momentMs" in operation ? operation.momentMs : undefined;
  return momentMs !== undefined;
}

export function partsOf(operation: VolumeOperation): readonly Part[] {
  return ("parts" in operation ? operation.parts : undefined) ?? [];
}

export function stopOf(operation: VolumeOperation): Stop | undefined {
  return "stop" in operation ? operation.stop : undefined;
}

export function overwriteOf(operation: VolumeOperation): Overwrite | undefined {
  return isOverwriting(operation) ? operation.overwrite : undefined;
}
