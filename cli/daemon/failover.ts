/**
 * Repeats the requests of a command over SSH after the loss of its manager, and during the election
 * that may follow. All attempts of a write have one request id, by which the managers apply it once.
 */
import { abortable } from "../../shared/async/signals.js";
import { backOffMs } from "../../shared/core/back-off.js";
import type { ApiRoute } from "../../shared/docker-api/api-routes.js";
import { ClusterError, OutcomeUnknownError } from "../../shared/errors/cluster-error.js";
import type { Clock } from "../../shared/ports/clock.js";
import { DaemonResponseError, DaemonUnreachableError, SshError } from "../errors.js";
import type { Link } from "./endpoint.js";

/** Longer than the election of a large cluster. */
const FAILOVER_LIMIT_MS = 30_000;
/** An attempt may need a login, and `ufw limit` refuses the sixth in 30 s. */
const BACK_OFF = { firstMs: 2_000, limitMs: 16_000 };
/** A cluster of five managers can lose two. */
const TRANSFERS_MAX = 3;

/** Besides reads and plans: the routes that recognize a request id, or whose repetition changes nothing. */
const REPEATABLE: ReadonlySet<ApiRoute> = new Set<ApiRoute>([
  "POST /swarm/update",
  "POST /nodes/:id/update",
  "POST /skep/v1/nodes/:id/drain",
  "POST /services/create",
  "POST /services/:id/update",
  "DELETE /services/:id",
  "POST /skep/v1/services/:id/promote",
  "POST /skep/v1/services/:id/abort",
  "POST /skep/v1/services/:id/rebalance",
  "POST /skep/v1/services/:id/run",
  "POST /skep/v1/services/:id/rollback",
  "POST /skep/v1/routes/retry",
  "POST /skep/v1/one-offs",
  "POST /skep/v1/one-offs/:id/renew",
  "POST /skep/v1/one-offs/:id/start",
  "DELETE /skep/v1/stacks/:id/releases",
  "POST /skep/v1/stacks/:id/deployments/:deployment/begin",
  "POST /skep/v1/stacks/:id/deployments/:deployment/renew",
  "POST /skep/v1/stacks/:id/deployments/:deployment/routes",
  "POST /skep/v1/stacks/:id/deployments/:deployment/restore",
  "POST /skep/v1/stacks/:id/deployments/:deployment/end",
  "POST /configs/create",
  "POST /configs/:id/update",
  "DELETE /configs/:id",
  "POST /skep/v1/configs/:id/rotate",
  "POST /secrets/create",
  "POST /secrets/:id/update",
  "DELETE /secrets/:id",
  "POST /skep/v1/secrets/:id/rotate",
  "POST /networks/create",
  "POST /skep/v1/networks/:id/update",
  "DELETE /networks/:id",
  "POST /auth",
  "POST /skep/v1/registries/login",
  "DELETE /skep/v1/registries/:id",
  "DELETE /skep/v1/images",
  "POST /skep/v1/webhooks",
  "DELETE /skep/v1/webhooks/:id",
  "POST /skep/v1/volumes/:id/move",
  "POST /skep/v1/volumes/:id/revert",
  "POST /skep/v1/volumes/:id/cancel",
  "POST /skep/v1/backups/:id/run",
  "POST /skep/v1/backups/:id/restore",
  "POST /skep/v1/backups/:id/verify",
  "POST /skep/v1/backups/:id/cancel",
  "POST /skep/v1/backup-repository/refresh",
  "DELETE /skep/v1/backup-repository",
  "POST /containers/:id/exec",
  "POST /skep/v1/containers/:id/connect",
  "POST /skep/v1/containers/:id/probe",
]);

/** If the manager was lost, the status of a command must not vouch for its output. */
const EXEC_STATUS: ApiRoute = "GET /exec/:id/json";

export class Failover {
  readonly #link: Link;
  readonly #clock: Clock;
  /** A command with many requests waits for the limit only once. */
  #hasGivenUp = false;

  constructor(link: Link, clock: Clock) {
    this.#link = link;
    this.#clock = clock;
  }

  /** @throws the error of the last attempt; OutcomeUnknownError if a write may have been applied */
  async request<T>(route: ApiRoute, send: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const isRead = route.startsWith("GET ") || route.endsWith("/plan");
    const isRepeatable = (isRead && route !== EXEC_STATUS) || REPEATABLE.has(route);
    let deadlineMs: number | undefined;
    let isUnknown = false;
    for (let repeats = 0; ; repeats++) {
      let isSent = false;
      try {
        await abortable(this.#link.ready(), signal);
        isSent = true;
        const answer = await send();
        this.#hasGivenUp = false;
        return answer;
      } catch (error) {
        if (signal.aborted || !(error instanceof ClusterError) || error.code !== "unavailable")
          throw error;
        isUnknown ||= isSent && !isRead && leavesOutcomeOpen(error);
        deadlineMs ??= this.#clock.nowMs() + FAILOVER_LIMIT_MS;
        this.#hasGivenUp ||= this.#clock.nowMs() >= deadlineMs;
        if ((isSent && !isRepeatable) || !this.#mayPass(error, repeats))
          throw isUnknown ? asUnknown(error) : error;
      }
      if (repeats > 0) await this.#clock.sleep(backOffMs(BACK_OFF, repeats), signal);
    }
  }

  /**
   * Begins work of several requests again if it fails, and its manager has failed meanwhile.
   * @param findManager runs before that, because relayed requests take any idle connection
   */
  async transfer<T>(work: () => Promise<T>, findManager: () => Promise<unknown>): Promise<T> {
    for (let count = 1; ; count++) {
      const { failures } = this.#link;
      try {
        return await work();
      } catch (error) {
        const isLoss = error instanceof ClusterError && this.#link.failures > failures;
        if (!isLoss || this.#hasGivenUp || count === TRANSFERS_MAX) throw error;
      }
      await findManager();
    }
  }

  /** A cluster that has not worked during this command is reported at once. */
  #mayPass(error: ClusterError, repeats: number): boolean {
    const { reached } = this.#link;
    if (this.#hasGivenUp || reached === undefined) return false;
    if (!(error instanceof DaemonResponseError)) return true;
    // Without a more exact code, the cause is a manager that stops, or a node that stays down.
    const isVague = (error.daemonCode ?? "unavailable") === "unavailable";
    return reached === "manager" && (!isVague || repeats === 0);
  }
}

function leavesOutcomeOpen(error: ClusterError): boolean {
  return error instanceof SshError || error instanceof DaemonUnreachableError || saysUnknown(error);
}

function saysUnknown(error: ClusterError): boolean {
  return error instanceof DaemonResponseError && error.daemonCode === "outcome-unknown";
}

function asUnknown(error: ClusterError): ClusterError {
  return saysUnknown(error) ? error : new OutcomeUnknownError(error.message);
}
