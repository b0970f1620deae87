/**
 * Decides which reported statuses are stored: only those of the agent's own tasks, in states that
 * an agent can observe, and not older than the stored one.
 */
import type { NodeId, TaskId } from "../../../shared/model/ids.js";
import { rankedRole } from "../../../shared/model/primary.js";
import { ASKED_ROUTES_MAX } from "../../../shared/model/route-answers.js";
import { ROLE_CLAIMS, type Task, type TaskStatus } from "../../../shared/model/task.js";
import { isTerminal, mayFollow, observedRank } from "../../../shared/model/task-state.js";
import { sameStatus } from "../../store/core/apply/same-status.js";
import type { StoreView } from "../../store/core/view.js";

export interface ReportedStatus {
  readonly nodeId: NodeId;
  readonly taskId: TaskId;
  readonly status: TaskStatus;
}

/**
 * Limit for messages and errors: more than `service ps` shows. An engine's error may be a page
 * long.
 */
const TEXT_LIMIT_CHARACTERS = 2_000;
/** All answers of a status together get as much room as its error. */
const ADDRESS_LIMIT_CHARACTERS = TEXT_LIMIT_CHARACTERS / ASKED_ROUTES_MAX;

export type ReportClass =
  | "store"
  /** Older than the stored status, or of a removed task: normal after a reconnect. */
  | "stale"
  /** The report is about another node's task, or has a state that agents do not report. */
  | "foreign";

export function classifyReport(report: ReportedStatus, task: Task | undefined): ReportClass {
  const { notReady, role, state } = report.status;
  const rank = observedRank(state);
  if (rank < observedRank("accepted") || rank > observedRank("rejected")) return "foreign";
  // The reason becomes a label of a metric.
  if (notReady !== undefined && !/^[a-z-]{1,32}$/.test(notReady.reason)) return "foreign";
  if (role !== undefined && !ROLE_CLAIMS.includes(role.claim)) return "foreign";
  if (task === undefined) return "stale";
  if (task.nodeId !== report.nodeId) return "foreign";
  const current = task.status.state;
  if (state === current) return isTerminal(current) ? "stale" : "store";
  return mayFollow(state, current) ? "store" : "stale";
}

/**
 * The reported status as it is stored, with a rank for its role. The time of a status is the time
 * of its state, so a new role or answer does not change it.
 */
export function statusToStore(view: StoreView, task: Task, reported: TaskStatus): TaskStatus {
  if (reported.role === undefined && reported.answers === undefined) return reported;
  const { answers: sent = [], role, ...rest } = reported;
  const answers = sent
    .filter(({ address }) => address.length <= ADDRESS_LIMIT_CHARACTERS)
    .slice(0, ASKED_ROUTES_MAX);
  const findings = {
    ...(role && { role: rankedRole(view, task, role) }),
    ...(answers.length > 0 && { answers }),
  };
  const { atMs } = sameStatus({ ...task.status, ...findings }, reported) ? task.status : reported;
  return { ...rest, ...findings, atMs };
}

/** Truncates the texts to what the store can hold for every task. */
export function truncateReport(report: ReportedStatus): ReportedStatus {
  const { message, error, role } = report.status;
  if ([message, error, role?.detail].every((text = "") => text.length <= TEXT_LIMIT_CHARACTERS)) {
    return report;
  }
  const status = {
    ...report.status,
    message: truncate(message),
    ...(error !== undefined && { error: truncate(error) }),
    ...(role?.detail !== undefined && { role: { ...role, detail: truncate(role.detail) } }),
  };
  return { ...report, status };
}

function truncate(text: string): string {
  return text.length <= TEXT_LIMIT_CHARACTERS
    ? text
    : `${text.slice(0, TEXT_LIMIT_CHARACTERS - 1)}…`;
}

/** The reports that are waiting to be stored: only the latest one per task. */
export class PendingReports {
  readonly #byTask = new Map<TaskId, ReportedStatus>();

  get size(): number {
    return this.#byTask.size;
  }

  /**
   * Keeps the report with the later state; of equal states the newer report. A terminal state is
   * final.
   */
  add(report: ReportedStatus): void {
    const pending = this.#byTask.get(report.taskId);
    if (pending !== undefined && isTerminal(pending.status.state)) return;
    if (pending !== undefined && isOlder(report.status, pending.status)) return;
    this.#byTask.set(report.taskId, report);
  }

  /** Adds reports again that could not be stored, unless there is a newer one. */
  putBack(reports: readonly ReportedStatus[]): void {
    for (const report of reports) {
      const newer = this.#byTask.get(report.taskId);
      if (newer === undefined || isOlder(newer.status, report.status)) {
        this.#byTask.set(report.taskId, report);
      }
    }
  }

  /** Removes and returns all reports, oldest first, in batches of at most `maxSize`. */
  takeAll(maxSize: number): ReportedStatus[][] {
    const reports = [...this.#byTask.values()];
    this.#byTask.clear();
    const batches: ReportedStatus[][] = [];
    for (let from = 0; from < reports.length; from += maxSize)
      batches.push(reports.slice(from, from + maxSize));
    return batches;
  }
}

function isOlder(a: TaskStatus, b: TaskStatus): boolean {
  return observedRank(a.state) < observedRank(b.state);
}
