/** What the planner reads, and the steps that it answers with. */
import { backOffMs } from "../../../../../shared/core/back-off.js";
import { SECOND_MS } from "../../../../../shared/core/time.js";
import type { DiskRoom } from "../../../../../shared/model/disk-room.js";
import type { NodeId, ServiceId, TaskId } from "../../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../../shared/model/node.js";
import type { NodeOrder } from "../../../../../shared/model/node-order.js";
import type { NodeMoments, ReceivedMoment } from "../../../../../shared/model/standby/moment.js";
import type {
  Archive,
  BackupLog,
  RepositoryFacts,
  Snapshot,
} from "../../../../../shared/records/backups.js";
import type { Volume } from "../../../../../shared/records/volume.js";
import type { VolumeOperation } from "../../../../../shared/records/volume-operation.js";
import {
  fail,
  type PlanningInput,
  type Step as OperationStep,
  type StepError,
} from "../../../../leader/operations/core/step.js";
import type { Snapshots } from "../../backups/core/snapshots.js";
import type {
  ArchiveRestore,
  Download,
  Member,
  Overwrite,
  Restored,
  Upload,
  Uploaded,
} from "../../backups/core/transfers.js";

/** Nodes need a moment to connect to a new leader. */
const ORDER_TRIES = 10;
/** The pauses of `retryUntilDone`. */
const RETRY = { firstMs: 250, limitMs: 30 * SECOND_MS };

export type Step = OperationStep<Writes, Effect>;

/** The writes of one transaction. */
export interface Writes {
  readonly repository?: RepositoryFacts;
  readonly volumes?: readonly Volume[];
  /** By the key of a volume, or `CLUSTER_BACKUP`. */
  readonly logs?: readonly (readonly [key: string, log: BackupLog])[];
  readonly operation?: VolumeOperation;
  /** The record of this operation is removed. */
  readonly ended?: VolumeOperation;
  /** The records of these operations are removed too, and they have no result. */
  readonly displaced?: readonly VolumeOperation[];
  /** These tasks of a lost node are replaced, because their volumes have left it. */
  readonly evictions?: readonly { readonly taskId: TaskId; readonly successorId: TaskId }[];
  /** This helper stays beyond its operation. */
  readonly restoredCopy?: { readonly serviceId: ServiceId; readonly source: string };
}

export type ChangeStep = Extract<Step, { kind: "change" }>;

export type Effect =
  | EndOfLeases
  | { readonly kind: "close" }
  | (Call & { readonly nodeId: NodeId });

/** Waits until the state has revoked the leases, and no grant of any leader is left. The standby has its own wait. */
interface EndOfLeases {
  readonly kind: "end-of-leases";
  readonly leaseIds: readonly string[];
}

/** `order`, `moments`, `room` and `size` are for a node, and the others are the methods of `BackupStorage`. */
export type Call =
  | { readonly kind: "order"; readonly order: NodeOrder }
  | { readonly kind: "moments" }
  | { readonly kind: "room" | "size"; readonly volume?: string }
  | { readonly kind: "set-up" | "remove-former-keys" | "list" }
  | { readonly kind: "stored-size"; readonly snapshot: Snapshot }
  | { readonly kind: "upload"; readonly upload: Upload }
  | { readonly kind: "download" | "verify"; readonly downloads: readonly Download[] }
  | { readonly kind: "restore-dump"; readonly download: Download }
  | { readonly kind: "restore-archive"; readonly restore: ArchiveRestore }
  | { readonly kind: "read-archive" | "flush-archive"; readonly member: Member }
  | { readonly kind: "overwrite"; readonly overwrite: Overwrite }
  | { readonly kind: "expired"; readonly key: string; readonly keep: readonly string[] }
  | { readonly kind: "forget"; readonly ids: readonly string[] };

/** What an effect has returned. */
export interface Answer {
  readonly listing?: Snapshots;
  readonly uploaded?: Uploaded;
  readonly failedChecks?: ReadonlyMap<string, string>;
  readonly expired?: readonly string[];
  readonly otherKeys?: number;
  readonly copiedBytes?: number;
  /** The answer to the orders `round` and `take-over`. */
  readonly moment?: ReceivedMoment;
  /** The answer to the effect `moments`. Its ages are those at the end of the effect. */
  readonly received?: NodeMoments;
  readonly restored?: Restored;
  /** Undefined if the archive is off. */
  readonly archive?: Archive | undefined;
  /** Undefined if the node cannot tell. */
  readonly room?: DiskRoom | undefined;
  readonly sizeBytes?: number | undefined;
}

export interface VolumePlanningInput extends PlanningInput<Answer> {
  readonly newId: () => string;
  /** The operations that have something to close in the storage. */
  readonly unclosed: () => readonly string[];
  /** Why a copy of the volume could not be renamed or removed. */
  readonly problemOf: (key: string) => string | undefined;
}

/** The planner's input for an operation that has its node. */
export interface Run<
  Operation extends VolumeOperation = VolumeOperation,
> extends VolumePlanningInput {
  readonly operation: Operation;
  readonly nodeId: NodeId;
}

export function change(writes: Writes): ChangeStep {
  return { kind: "change", ...writes };
}

export function changeOnce(
  input: VolumePlanningInput,
  name: string,
  writes: () => Writes,
): Step | undefined {
  return input.results.has(name) ? undefined : { kind: "change", name, ...writes() };
}

export function orderEffect(nodeId: NodeId, order: NodeOrder): Effect {
  return { kind: "order", nodeId, order };
}

/** Undefined once the effect has a result, which may be a failure. */
export function attempt(
  input: VolumePlanningInput,
  name: string,
  effect: Effect,
  text?: string,
): Step | undefined {
  const result = input.results.get(name);
  const step: Step = { kind: "effect", name, effect, text };
  if (result === undefined) return step;
  const isRepeated =
    effect.kind === "order" && result.error?.isUnavailable && result.tries < ORDER_TRIES;
  return isRepeated ? notBefore(input, result.endedMs + SECOND_MS, step) : undefined;
}

/** Undefined once the effect has succeeded. @throws FailedPreconditionError it has failed */
export function perform(
  input: VolumePlanningInput,
  name: string,
  effect: Effect,
  text?: string,
): Step | undefined {
  const step = attempt(input, name, effect, text);
  const error = input.results.get(name)?.error;
  if (step !== undefined || error === undefined) return step;
  return fail(
    describeError(error, "nodeId" in effect ? input.view.node(effect.nodeId) : undefined),
  );
}

/** The errors of connections to a node do not name it. */
export function describeError(
  { isUnavailable, message }: StepError,
  node: Node | undefined,
): string {
  return node && isUnavailable ? `on node ${nodeHostname(node)}: ${message}` : message;
}

/** Repeats an effect, ever more rarely, for as long as the state calls for it. */
export function retryUntilDone(input: VolumePlanningInput, name: string, effect: Effect): Step {
  const result = input.results.get(name);
  const step: Step = { kind: "effect", name, effect };
  if (result === undefined) return step;
  const pauseMs = result.error ? backOffMs(RETRY, result.tries) : RETRY.limitMs;
  return notBefore(input, result.endedMs + pauseMs, step);
}

function notBefore({ nowMs }: VolumePlanningInput, dueMs: number, step: Step): Step {
  return nowMs >= dueMs ? step : { kind: "wait", name: "pause", wakeInMs: dueMs - nowMs };
}
