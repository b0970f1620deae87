/** What really exists and happens in the simulation, whatever the cluster's records say. */
import type { OperationRequest } from "../../../manager/features/volumes/operations/core/operation-request.js";
import type { Committed } from "../../../manager/scheduling/volumes/core/model/operation-kinds.js";
import type { TaskId } from "../../../shared/model/ids.js";
import type { Node } from "../../../shared/model/node.js";
import type { Snapshot } from "../../../shared/records/backups.js";
import type { EndedOperation, VolumeOperation } from "../../../shared/records/volume-operation.js";

/** An entry that a task has written to a volume, and acknowledged to its client. */
export interface Write {
  readonly atMs: number;
}

/** It never changes, so copies and backups share it. */
export interface Content {
  /** The id of the empty volume from which it descends. */
  readonly root: string;
  readonly writes: readonly Write[];
  /** The last operation that took it from a backup, or that a user asked to return to it. */
  readonly chosenBy?: string;
}

/** A volume of an engine. */
export interface Copy {
  readonly id: string;
  readonly host: string;
  name: string;
  labels: Readonly<Record<string, string>>;
  content: Content;
  isPooled?: boolean;
}

export interface Container {
  readonly taskId: TaskId;
  readonly host: string;
  readonly service: string;
  /** Its number, or the host in a global service. */
  readonly slot: string;
  readonly isJob: boolean;
  readonly isReader: boolean;
  readonly copies: readonly Copy[];
  readonly macs: readonly string[];
}

export interface Backup {
  readonly key: string;
  readonly snapshot: Snapshot;
  readonly content: Content;
  readonly operationId: string;
  /** An `unusable` one is complete, but fails its check. */
  readonly quality: "good" | "incomplete" | "unusable";
}

/** The events that checks listen to, with their arguments. */
export interface Happenings {
  started: [Container];
  /** By its agent. */
  stopped: [Container];
  written: [Write];
  createdByHand: [Copy];
  renamed: [Copy];
  /** Skep has removed or overwritten this content of the copy. */
  destroyed: [Copy, Content];
  diskLost: [host: string, readonly Copy[]];
  downloaded: [Backup, operationId: string];
  verified: [Backup, operationId: string];
  /** A restore begins to overwrite this content of replicated or shared data. */
  overwriting: [Backup, former: Content, operationId: string];
  /** A step of an operation has succeeded with this key of the nodes. */
  keyUsed: [nodeKey: string, step: string];
  forgotten: [Backup];
  /** Only an operation of a user has a request. */
  began: [VolumeOperation, OperationRequest | undefined];
  /** The new copies have become the current ones. */
  committed: [Committed];
  ended: [VolumeOperation, EndedOperation];
  /** The user has confirmed a request in spite of this warning. */
  warned: [key: string, warning: string];
  /** A user has chosen the directories of this host for the service. */
  relocated: [service: string, host: string];
  /** A host has joined as a new node. */
  joined: [];
  nodeRemoved: [Node];
  stateRestored: [];
  /** The renewer of this host has read a grant. */
  granted: [host: string];
  gatesChanged: [];
  tick: [];
  /** The faults are over, and the cluster has converged. */
  settled: [];
}

/** The writes of `expected` that `actual` lacks. */
export function missingFrom(actual: Content, expected: Content): readonly Write[] {
  const present = new Set(actual.writes);
  return expected.writes.filter((write) => !present.has(write));
}

export function describeCopy({ content, host, id, name }: Copy): string {
  return `${name} (${id.slice(0, 8)}, ${content.writes.length} writes) on ${host}`;
}
