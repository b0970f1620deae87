/**
 * The cause of a rollback and the mark of a task that is held back have fields since format 9. Earlier
 * formats express both in the message, so neither may raise the format: that would fail beside an
 * earlier manager, and the backups of a cluster without secrets would begin to need a key.
 */
import { ROUTE_ANSWERS_FORMAT } from "../../../shared/model/route-answers.js";
import type { Change } from "./change.js";
import type { Head } from "./head.js";
import { isReadableByManagers } from "./manager-formats.js";

const FORMAT = 9;
const UNOBSERVED_END_FORMAT = 10;

/**
 * Leaves out the optional fields of a change that a manager cannot read. The fields that must not raise the format
 * are also left out until the state has that format.
 */
export function fitToFormat(change: Change, head: Head): Change {
  // The answers of routes, readiness and roles may raise the format. But a report or a new task must not be
  // refused because of them.
  if (
    change.kind === "observe-task" &&
    change.status.answers &&
    !isReadableByManagers(head, ROUTE_ANSWERS_FORMAT)
  ) {
    const { answers: _reportedAgainLater, ...status } = change.status;
    return fitToFormat({ ...change, status }, head);
  }
  if (
    change.kind === "create-task" &&
    change.task.expectedAnswers &&
    !isReadableByManagers(head, ROUTE_ANSWERS_FORMAT)
  ) {
    const { expectedAnswers: _notCompared, ...task } = change.task;
    return fitToFormat({ ...change, task }, head);
  }
  if (
    change.kind === "observe-task" &&
    (change.status.notReady ?? change.status.role) &&
    !isReadableByManagers(head, FORMAT)
  ) {
    const { notReady: _inError, role: _unknown, ...status } = change.status;
    return { ...change, status };
  }
  if (
    change.kind === "observe-task" &&
    change.status.endedUnobserved &&
    !storesUnobservedEnds(head)
  ) {
    const { endedUnobserved: _countsAsFailure, ...status } = change.status;
    return { ...change, status };
  }
  const plain = withoutOptionalFields(change);
  if (plain === change) return change;
  return hasFormat(head, FORMAT) ? change : plain;
}

/**
 * The reboot of a host alone must not raise the format. But a deployment needs the mark, or it blames
 * its release. Its operation is a record, which has format 9, although it needs managers that read 10.
 */
function storesUnobservedEnds(head: Head): boolean {
  if (hasFormat(head, UNOBSERVED_END_FORMAT)) return true;
  const hasOperation = head.records().some(({ kind }) => kind === "operation");
  return hasOperation && isReadableByManagers(head, UNOBSERVED_END_FORMAT);
}

function hasFormat(head: Head, format: number): boolean {
  return head.committedFormat >= format && isReadableByManagers(head, format);
}

function withoutOptionalFields(change: Change): Change {
  if (change.kind === "create-task" && change.task.status.heldBack) {
    const { heldBack: _inMessage, ...status } = change.task.status;
    return { ...change, task: { ...change.task, status } };
  }
  if (
    (change.kind === "observe-update" || change.kind === "update-service") &&
    change.update?.cause !== undefined
  ) {
    const { cause: _inMessage, ...update } = change.update;
    return { ...change, update };
  }
  return change;
}
