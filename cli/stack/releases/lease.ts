/** The client's side of a deployment's lease: waits for it, renews it, and ends it with an outcome. */
import { randomUUID } from "node:crypto";

import { childController } from "../../../shared/async/signals.js";
import { SECOND_MS } from "../../../shared/core/time.js";
import type {
  DeploymentBegin,
  DeploymentEnd,
  DeploymentResult,
  Release,
} from "../../../shared/docker-api/release.js";
import {
  ClusterError,
  FailedPreconditionError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import { DEPLOYMENT_HEADER, LEASE_MS } from "../../../shared/model/release.js";
import type { Timer } from "../../../shared/ports/clock.js";
import { type CommandContext, printLine } from "../../context.js";
import { DaemonResponseError } from "../../errors.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";
import { authorOf } from "./history-view.js";

const RENEWAL_PERIOD_MS = LEASE_MS / 6;

/** After Ctrl-C, the user should not wait for a manager that is silent: the lease also ends by itself. */
const END_AFTER_INTERRUPTION_MS = 3 * SECOND_MS;

const HTTP_BAD_REQUEST = 400;

export class Lease implements Disposable {
  /** For the deployment's requests, which fail once the lease is lost. */
  readonly context: CommandContext;
  readonly id: string;
  readonly #outer: CommandContext;
  readonly #path: { readonly id: string; readonly deployment: string };
  readonly #held: AbortController & Disposable;
  #renewal: Timer | undefined;

  constructor(context: CommandContext, stack: string, id: string = randomUUID()) {
    this.id = id;
    this.#outer = context;
    this.#path = { id: stack, deployment: id };
    this.#held = childController(context.interrupted);
    const client = context.client.with({
      headers: { [DEPLOYMENT_HEADER]: id },
      signal: this.#held.signal,
    });
    this.context = { ...context, client };
  }

  /** Waits while another deployment of the stack runs. @throws FailedPreconditionError after `timeoutMs` */
  async begin(body: DeploymentBegin, timeoutMs: number): Promise<Release> {
    const { client, clock, interrupted, stderr } = this.#outer;
    const poller = new Poller(this.#outer);
    const deadlineMs = clock.nowMs() + timeoutMs;
    try {
      for (let announced = ""; ;) {
        const { IsGranted, Release: release } = await this.#persist(() =>
          client.request("POST /skep/v1/stacks/:id/deployments/:deployment/begin", {
            ...this.#path,
            body,
          }),
        );
        if (IsGranted) {
          this.#renewLater();
          return release;
        }
        const other = `the deployment of ${release.Stack} that ${authorOf(release)} began at ${release.StartedAt}`;
        if (clock.nowMs() >= deadlineMs)
          throw new FailedPreconditionError(`${other} is still running: nothing was changed`);
        if (other !== announced) printLine(stderr, `Waiting for ${other}`);
        announced = other;
        poller.adjustInterval("same");
        await poller.wait();
      }
    } catch (error) {
      // The request that was under way may have been granted.
      if (interrupted.aborted) await unless("failed", this.end({ Outcome: "refused" }));
      throw error;
    }
  }

  async end(body: DeploymentEnd): Promise<DeploymentResult> {
    const { client, clock, interrupted } = this.#outer;
    const route = "POST /skep/v1/stacks/:id/deployments/:deployment/end";
    const call = { ...this.#path, body };
    this.#renewal?.cancel();
    try {
      return await this.#persist(() => client.request(route, call));
    } catch (error) {
      if (!interrupted.aborted) throw error;
    }
    const limit = new AbortController();
    const timer = clock.after(END_AFTER_INTERRUPTION_MS, () =>
      limit.abort(new UnavailableError("the manager does not answer")),
    );
    try {
      return await client.with({ signal: limit.signal }).request(route, call);
    } finally {
      timer.cancel();
    }
  }

  [Symbol.dispose](): void {
    this.#renewal?.cancel();
    this.#held.abort(new UnavailableError("the deployment has ended"));
    this.#held[Symbol.dispose]();
  }

  /** A renewal that gets no answer does not hold up the next one. */
  #renewLater(): void {
    this.#renewal = this.#outer.clock.after(RENEWAL_PERIOD_MS, () => {
      this.#renewLater();
      this.context.client
        .request("POST /skep/v1/stacks/:id/deployments/:deployment/renew", this.#path)
        .catch((error: unknown) => {
          const isLost =
            error instanceof DaemonResponseError && error.httpStatus === HTTP_BAD_REQUEST;
          if (isLost || !(error instanceof ClusterError)) this.#held.abort(error);
        });
    });
  }

  /** Repeats a request during an election, or while the daemon restarts. */
  async #persist<T extends object>(request: () => Promise<T>): Promise<T> {
    const poller = new Poller(this.#outer);
    for (;;) {
      const answer = await poller.observe(request);
      if (answer !== undefined) return answer;
      await poller.wait();
    }
  }
}
