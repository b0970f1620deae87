/** Decides which events of the cluster are notifications, and puts them into words. */
import type { Problem } from "../../../../shared/docker-api/problem.js";
import { isDnsChallenge } from "../../../../shared/model/dns-challenge.js";
import type { ServiceId, TaskId } from "../../../../shared/model/ids.js";
import { isOneOff } from "../../../../shared/model/one-off.js";
import { operationNoun } from "../../../../shared/model/operation-noun.js";
import { wasRequestedByUser } from "../../../../shared/model/rollback.js";
import { isJob, isUpdatePaused, serviceName } from "../../../../shared/model/service.js";
import { formatHash, stableHash } from "../../../../shared/model/stable-hash.js";
import type { Task } from "../../../../shared/model/task.js";
import { shouldRun } from "../../../../shared/model/task-state.js";
import type { WebhookEvent } from "../../../../shared/model/webhook.js";
import type { ClusterEvent } from "../../../monitoring/events/core/cluster-event.js";
import { isSilencedAt } from "../../../monitoring/problems/core/read-problems.js";
import { decideRestart } from "../../../orchestration/orchestrator/core/restart.js";
import type { StoreView } from "../../../store/core/view.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { releaseKey } from "../../../store/records/core/read-releases.js";
import {
  describeFailedRelease,
  failedName,
  releaseOccurrence,
  reportingRelease,
} from "./failed-release.js";

export interface Notification {
  /** All managers compute the same id for the same occurrence. */
  readonly id: string;
  readonly event: WebhookEvent | "test";
  /** The name of the node, stack, service, volume, route or host name. */
  readonly name: string;
  /** One line. */
  readonly message: string;
  /** Wall clock, ms. */
  readonly atMs: number;
  /** Only the events of problems have this field. */
  readonly problem?: Problem;
}

/** A message has up to 500 characters, because the error of a task has no limit. */
const TOO_LONG = /^(.{499}).{2,}$/u;

const HEADINGS = { critical: "Critical", warning: "Warning" };

/**
 * @param occurrence what distinguishes this notification from others of the same event.
 * Notifications with equal occurrences are sent once.
 */
export function notification(content: Omit<Notification, "id">, occurrence: unknown): Notification {
  const message = content.message.replace(/[\s\p{Cc}]+/gu, " ").replace(TOO_LONG, "$1…");
  return { ...content, id: formatHash(stableHash([content.event, occurrence])), message };
}

/** @param view the state after the command that caused the event */
export function notificationOf(source: ClusterEvent, view: StoreView): Notification | undefined {
  const { action, atMs, attributes, id, type } = source;
  const { name = "", message: reason } = attributes;
  const because = reason === undefined ? "" : `: ${reason}`;
  const create = (event: WebhookEvent, message: string): Notification =>
    notification({ event, name, message, atMs }, [id, attributes, atMs]);
  switch (`${type} ${action}`) {
    case "problem opened":
    case "problem silence-expired":
      return problemNotification("problem.opened", source, view);
    case "problem escalated":
      return problemNotification("problem.escalated", source, view);
    case "problem closed":
      return problemNotification("problem.closed", source, view);
    case "node update":
      if (attributes["state.new"] === "down")
        return create("node.down", `Node ${name} is down${because}`);
      if (attributes["state.old"] === "down") return create("node.up", `Node ${name} is up again`);
      return undefined;
    case "service update":
      return attributes["updatestate.new"] !== undefined && hasFailedAlone(view, id as ServiceId)
        ? create("deployment.failed", `The deployment of ${name} failed${because}`)
        : undefined;
    case "release failed":
    case "release interrupted":
      return failedRelease(source, view);
    case "route failed":
      return create("route.failed", `${routesOf(source)} failed${because}`);
    case "route recovered":
      return create("route.recovered", `${routesOf(source)} recovered`);
    case "task primary": {
      const { node = "", service = "" } = attributes;
      return {
        ...create("primary.changed", `The primary of ${service} is now on ${node}`),
        name: service,
      };
    }
    case "task failed":
      return lastAttemptOfJob(view.task(id as TaskId), view);
    case "job failed": {
      const failure = create("job.failed", `Job ${name} failed${because}`);
      // An address job is retried without end, so each cause counts once until a run completes.
      const facts = findRecord(view, "address-job", id)?.facts;
      return facts ? notification(failure, [id, reason, facts.applied?.run ?? 0]) : failure;
    }
    case "backup failed": {
      const { operation = "backup" } = attributes;
      return create("backup.failed", `The ${operationNoun(operation)} of ${name} failed${because}`);
    }
    case "volume moved":
    case "volume reverted":
      return create("volume.changed", `Volume ${name} was ${action}${because}`);
    case "volume taken-over":
      return create("volume.changed", `A standby has taken over from a lost host${because}`);
    case "volume kept":
      return create(
        "volume.changed",
        `A copy of volume ${name} on ${attributes["node"] ?? ""} is not the current one, and is kept`,
      );
    case "volume policy-removed":
      return create("volume.changed", `Volume ${name} has no backup policy any more`);
    case "certificate expiring": {
      const { expires = "" } = attributes;
      return create("certificate.expiring", `The certificate of ${name} expires at ${expires}`);
    }
    default:
      return undefined;
  }
}

export function errorOf({ status }: Task): string {
  return status.error ?? status.message;
}

function problemNotification(
  event: WebhookEvent,
  { action, atMs, id }: ClusterEvent,
  view: StoreView,
): Notification | undefined {
  const problem = findRecord(view, "problem", id)?.facts.problem;
  if (problem === undefined || isSilencedAt(problem, atMs)) return undefined;
  const heading = action === "closed" ? "Resolved" : HEADINGS[problem.Severity];
  const content = {
    event,
    name: problem.Subject.Name,
    message: `${heading}: ${problem.Cause}`,
    atMs,
    problem,
  };
  // The end of each silence reports the problem again. Everything else happens to a problem once.
  return notification(content, action === "silence-expired" ? [id, atMs] : id);
}

function routesOf({ attributes: { more, name = "", service = "" } }: ClusterEvent): string {
  return `Route ${name}${more === undefined ? "" : ` and ${more} more`} of ${service}`;
}

function failedRelease(
  { atMs, attributes }: ClusterEvent,
  view: StoreView,
): Notification | undefined {
  const { name = "", number } = attributes;
  const key = releaseKey({ Stack: name, Number: Number(number) });
  const release = findRecord(view, "release", key)?.facts.release;
  const message = release && describeFailedRelease(view, release);
  if (release === undefined || message === undefined) return undefined;
  return notification(
    { event: "deployment.failed", name: failedName(view, release), message, atMs },
    releaseOccurrence(release),
  );
}

/** Whether the service's update has failed, and no release reports that. */
function hasFailedAlone(view: StoreView, id: ServiceId): boolean {
  const service = view.service(id);
  if (service === undefined || reportingRelease(view, service) !== undefined) return false;
  const { update } = service;
  if (update?.state === "rollback_started") return !wasRequestedByUser(update);
  return isUpdatePaused(update);
}

/** A run is one occurrence, however many of its slots fail. */
function lastAttemptOfJob(task: Task | undefined, view: StoreView): Notification | undefined {
  const service = task && view.service(task.serviceId);
  if (task === undefined || service === undefined || !isJob(service.frame)) return undefined;
  // A run of a schedule has an event of its own, and a one-off task reports to its user.
  if (task.run !== undefined || isOneOff(service.frame)) return undefined;
  // The failure of lego is an event of its certificate.
  if (isDnsChallenge(service.frame)) return undefined;
  if (task.revision !== service.revision || !shouldRun(task.desired)) return undefined;
  const policy = view.revision(service.id, task.revision)?.template.RestartPolicy ?? {};
  const atMs = task.updatedAtMs;
  if (decideRestart(task, policy, atMs).kind === "restart") return undefined;
  const name = serviceName(service.frame);
  const message = `Job ${name} failed: ${errorOf(task)}`;
  return notification({ event: "job.failed", name, message, atMs }, [service.id, task.revision]);
}
