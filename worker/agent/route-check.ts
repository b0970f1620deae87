/**
 * Requests the routes of one task, as a router would. Before the task is ready, its answers are
 * compared with those of the version before. Afterwards they are recorded for the next version. A
 * route that has answered is not requested again, so a later outage of a database changes nothing
 * here.
 */
import { backOffMs } from "../../shared/core/back-off.js";
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import {
  ASKED_ROUTES_MAX,
  isNewRejection,
  REJECTED_REQUEST,
  type RouteAnswer,
} from "../../shared/model/route-answers.js";
import type { Task, TaskStatus } from "../../shared/model/task.js";
import type { ProbeFailure } from "../engine/core/probe-failure.js";
import type { Prober } from "../engine/engine.js";
import { classifyStatus, formerStatus, type RouteRequest } from "./core/route-requests.js";
import { isSamePage, redirectedRequest, REDIRECTS_MAX } from "./redirects.js";

/** A first page often fills caches or compiles templates, and takes much longer than a check. */
const ANSWER_LIMIT_MS = 30 * SECOND_MS;
/**
 * The requests back off, because a route may never answer, and each request may then add an error
 * to the application's log.
 */
const WHILE_UNANSWERED = { firstMs: SECOND_MS, limitMs: 15 * MINUTE_MS };

export class RouteCheck {
  answers: readonly RouteAnswer[] | undefined;
  readonly #prober: Prober;
  readonly #requests: readonly RouteRequest[];
  readonly #expected: readonly RouteAnswer[];
  #rounds = 0;

  /** @param reported stays valid after a restart of the agent */
  constructor(
    prober: Prober,
    requests: readonly RouteRequest[],
    task: Pick<Task, "expectedAnswers">,
    reported: Pick<TaskStatus, "answers">,
  ) {
    this.#prober = prober;
    this.#requests = requests;
    this.#expected = task.expectedAnswers ?? [];
    this.answers = reported.answers;
  }

  /**
   * @param own the failure of the task's readiness check
   * @returns why the task is not ready, if it is not
   */
  async compare(
    own: ProbeFailure | undefined,
    signal: AbortSignal,
  ): Promise<ProbeFailure | undefined> {
    if (own === undefined) return await this.#firstRegression(signal);
    if (own.status === undefined) return own;
    if (classifyStatus(own.status) !== "server-error" && !REJECTED_REQUEST.includes(own.status))
      return own;
    // An update waits for a readiness path without a limit, but not if the routes show the same error.
    const regression = await this.#firstRegression(signal);
    return regression?.reason === "server-error" || regression?.reason === "wrong-answer"
      ? regression
      : own;
  }

  /** @returns the time until the next call, or undefined if all routes have answered */
  async record(signal: AbortSignal): Promise<number | undefined> {
    for (const request of this.#unanswered()) await this.#ask(request, signal);
    if (this.#unanswered().length === 0) return undefined;
    return backOffMs(WHILE_UNANSWERED, ++this.#rounds);
  }

  async #firstRegression(signal: AbortSignal): Promise<ProbeFailure | undefined> {
    for (const request of this.#unanswered()) {
      const before = formerStatus(request, this.#requests, this.#expected);
      if (before === undefined) continue;
      const failure = await this.#ask(request, signal, before);
      if (failure !== undefined)
        return {
          ...failure,
          detail: `${failure.detail}, and the version before answered ${before}`,
        };
    }
    return undefined;
  }

  /** @param before the status that the version before answered */
  async #ask(
    request: RouteRequest,
    signal: AbortSignal,
    before?: number,
  ): Promise<ProbeFailure | undefined> {
    const { address, probe, url } = request;
    const result = await this.#prober(probe, ANSWER_LIMIT_MS, signal);
    if (result?.status === undefined) return result;
    const { location, status } = result;
    const detail = `GET ${url} answers ${status}`;
    const outcome = classifyStatus(status);
    if (outcome !== "answered") return { reason: outcome, detail };
    if (isNewRejection(status, before)) return { reason: "wrong-answer", detail };
    if (location !== undefined && isSamePage(url, location))
      return { reason: "wrong-answer", detail: `GET ${url} redirects to itself` };
    const redirectFailure = await this.#followRedirects(request, location, signal);
    if (redirectFailure !== undefined) return redirectFailure;
    this.answers = [...(this.answers ?? []), { address, status }].slice(-ASKED_ROUTES_MAX);
    return undefined;
  }

  /**
   * A web server can redirect without running the application's code, so the page behind a redirect
   * must answer too. The failure does not name that page, because its address may have a token.
   */
  async #followRedirects(
    first: RouteRequest,
    firstLocation: string | undefined,
    signal: AbortSignal,
  ): Promise<ProbeFailure | undefined> {
    const subject = `GET ${first.url} redirects to a page that`;
    let request = first;
    let location = firstLocation;
    for (let count = 0; count < REDIRECTS_MAX && location !== undefined; count++) {
      const next = redirectedRequest(request, location);
      if (next === undefined) return undefined;
      const result = await this.#prober(next.probe, ANSWER_LIMIT_MS, signal);
      if (result === undefined) return undefined;
      if (result.status === undefined)
        return { reason: result.reason, detail: `${subject} does not answer` };
      const outcome = classifyStatus(result.status);
      if (outcome !== "answered")
        return { reason: outcome, detail: `${subject} answers ${result.status}` };
      request = next;
      location = result.location;
    }
    return undefined;
  }

  #unanswered(): RouteRequest[] {
    const answered = new Set(this.answers?.map(({ address }) => address));
    return this.#requests.filter(({ address }) => !answered.has(address));
  }
}
