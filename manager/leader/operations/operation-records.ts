/** Begins, changes and ends operations within a transaction. An ended operation never changes. */
import {
  type Operation,
  OPERATIONS_FORMAT,
  type OperationUser,
} from "../../../shared/docker-api/operation.js";
import { assert } from "../../../shared/errors/assert.js";
import { AlreadyExistsError } from "../../../shared/errors/cluster-error.js";
import type { OperationFacts } from "../../../shared/records/operation.js";
import { epochOf } from "../../store/core/epoch.js";
import { checkReadableByManagers } from "../../store/core/manager-formats.js";
import { findRecord, listRecords } from "../../store/records/core/read-records.js";
import {
  type ChangedFacts,
  createRecord,
  type RecordWriter,
  removeRecord,
  updateRecord,
} from "../../store/records/write-records.js";
import type { Transaction } from "../../store/store-access.js";
import { type Ending, type Progress, shortened, withProgress } from "./core/progress.js";
import { findOperation } from "./core/read-operations.js";
import type { RecordWrites } from "./core/record-step.js";
import type { CheckWrites } from "./operation-kind.js";

/** Ended operations are kept for clients that ask late. Every manager has them in memory. */
const ENDED_KEPT_MAX = 50;

export interface NewOperation extends Omit<OperationFacts, "epoch" | "operation"> {
  readonly id: string;
  readonly kind: string;
  readonly subject: string;
  readonly by: OperationUser;
}

/** @throws FailedPreconditionError a manager is too old; AlreadyExistsError */
export function beginOperation(
  tx: RecordWriter,
  { by, id, kind, subject, ...state }: NewOperation,
): Operation {
  checkReadableByManagers(tx.view, OPERATIONS_FORMAT);
  if (findOperation(tx.view, id) !== undefined) throw new AlreadyExistsError("operation", id);
  const operation: Operation = {
    ID: id,
    Kind: kind,
    Subject: subject,
    By: by,
    StartedAt: new Date(tx.atMs).toISOString(),
    State: "running",
    Log: [],
    Rows: [],
  };
  const facts = { ...state, operation, epoch: epochOf(tx.view) };
  createRecord(tx, { kind: "operation", key: id, facts });
  return operation;
}

/** Replaces the given facts, such as the state of the operation's kind. */
export function updateOperation(
  tx: RecordWriter,
  id: string,
  facts: ChangedFacts<"operation">,
): void {
  const record = findRecord(tx.view, "operation", id);
  if (record?.facts.operation.State === "running") updateRecord(tx, record, facts);
}

export function reportProgress(tx: RecordWriter, id: string, progress: Progress): void {
  change(tx, id, (operation) => withProgress(operation, progress));
}

export function requestCancellation(tx: RecordWriter, id: string): void {
  change(tx, id, (operation) => ({ ...operation, IsCancelled: true }));
}

export function endOperation(
  tx: RecordWriter,
  id: string,
  { message, nextId, state }: Ending,
): void {
  change(tx, id, (operation) => ({
    ...operation,
    State: state,
    EndedAt: new Date(tx.atMs).toISOString(),
    ...(message !== undefined && { Message: shortened(message) }),
    ...(nextId !== undefined && { NextID: nextId }),
  }));
  const newestFirst = listRecords(tx.view, "operation")
    .filter((record) => record.facts.operation.State !== "running")
    .sort((a, b) => b.version - a.version);
  for (const { key } of newestFirst.slice(ENDED_KEPT_MAX)) removeRecord(tx, "operation", key);
}

/** Checks what a step has written so far as the writes of the operation's user, and then updates its record. */
export function finishStep(
  tx: Transaction,
  id: string,
  writes: RecordWrites,
  checkWrites: CheckWrites,
): void {
  const facts = findOperation(tx.view, id);
  assert(facts !== undefined, "a step is planned in the transaction that writes it");
  checkWrites(tx, facts.operation.By);
  updateOperation(tx, id, { ...writes.facts, operation: withProgress(facts.operation, writes) });
  if (writes.ending !== undefined) endOperation(tx, id, writes.ending);
}

function change(tx: RecordWriter, id: string, changed: (operation: Operation) => Operation): void {
  const facts = findOperation(tx.view, id);
  if (facts !== undefined) updateOperation(tx, id, { operation: changed(facts.operation) });
}
