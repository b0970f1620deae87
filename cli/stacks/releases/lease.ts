/** The client holds a stack's lease only while it plans and uploads. From the start on, the leader holds it. */
import { randomUUID } from "node:crypto";

import { SECOND_MS } from "../../../shared/core/time.js";
import { authorOf } from "../../../shared/describe-release.js";
import type { DeploymentStart, FileUpload } from "../../../shared/docker-api/deployment.js";
import type {
  DeploymentBegin,
  DeploymentResult,
  Release,
} from "../../../shared/docker-api/release.js";
import { FailedPreconditionError, UnavailableError } from "../../../shared/errors/cluster-error.js";
import { DEPLOYMENT_LEASE } from "../../../shared/model/lease.js";
import { type CommandContext, printLine } from "../../context.js";
import type { Client } from "../../daemon/client.js";
import { explainMissingRoute } from "../../earlier-releases/missing-routes.js";
import { keepRenewing } from "../../keep-renewing.js";
import { unless } from "../../optional-answer.js";
import { Poller } from "../../output/progress/poller.js";

/** After Ctrl-C or an error in a file, the user should not wait for a manager that is silent. */
const BRIEF_END_MS = 3 * SECOND_MS;
const END = "POST /skep/v1/stacks/:id/deployments/:deployment/end";

export class Lease {
  /** The id of the deployment. Its operation on the leader gets the same id. */
  readonly id = randomUUID();
  readonly stack: string;
  readonly #context: CommandContext;
  readonly #timeoutMs: number;
  readonly #path: { readonly id: string; readonly deployment: string };

  constructor(context: CommandContext, stack: string, timeoutMs: number) {
    this.stack = stack;
    this.#context = context;
    this.#timeoutMs = timeoutMs;
    this.#path = { id: stack, deployment: this.id };
  }

  /**
   * Waits while another deployment of the stack runs, prepares this one, and hands it to the leader.
   * @returns the running release
   */
  async start(
    begin: DeploymentBegin,
    prepare: (release: Release) => Promise<DeploymentStart>,
  ): Promise<Release> {
    const { client } = this.#context;
    try {
      const release = await this.#acquire({ ...begin, OnlyPrepares: true });
      using _renewals = keepRenewing(this.#context, DEPLOYMENT_LEASE, () =>
        client.request("POST /skep/v1/stacks/:id/deployments/:deployment/renew", this.#path),
      );
      const body = { ...(await prepare(release)), TimeoutMs: this.#timeoutMs };
      await client.request("POST /skep/v1/stacks/:id/deployments/:deployment/start", {
        ...this.#path,
        body,
      });
      return release;
    } catch (error) {
      // A request whose answer is missing may have been granted.
      await unless("failed", this.end());
      return explainMissingRoute("deployments")(error);
    }
  }

  async upload(body: FileUpload): Promise<void> {
    await this.#context.client.request("POST /skep/v1/stacks/:id/deployments/:deployment/files", {
      ...this.#path,
      body,
    });
  }

  /** Gives up a deployment that has not ended. @returns what the deployment has stored */
  async end(): Promise<DeploymentResult> {
    const { client, interrupted } = this.#context;
    const call = { ...this.#path, body: { Outcome: "refused" } } as const;
    // The lease also ends by itself.
    return await (interrupted.aborted
      ? briefly(this.#context, (brief) => brief.request(END, call))
      : client.request(END, call));
  }

  async #acquire(body: DeploymentBegin): Promise<Release> {
    const { client, clock, stderr } = this.#context;
    const poller = new Poller(this.#context);
    const deadlineMs = clock.nowMs() + this.#timeoutMs;
    let announced = "";
    for (;;) {
      const { IsGranted, Release: release } = await client.request(
        "POST /skep/v1/stacks/:id/deployments/:deployment/begin",
        { ...this.#path, body },
      );
      if (IsGranted) return release;
      const other = `the deployment of ${release.Stack} that ${authorOf(release)} began at ${release.StartedAt}`;
      if (clock.nowMs() >= deadlineMs)
        throw new FailedPreconditionError(
          `${other} is still running: nothing was changed. To follow or cancel it, see \`skep operation ls\``,
        );
      if (other !== announced) printLine(stderr, `Waiting for ${other}`);
      announced = other;
      poller.backOff();
      await poller.wait();
    }
  }
}

/**
 * Tells the cluster of a failure before the lease, so that `skep deploy || skep rollback` takes nothing back.
 * @returns the id of that cluster
 */
export function reportEarlyFailure(
  context: CommandContext,
  stack: string | undefined,
): Promise<string | undefined> {
  const body = { Outcome: "refused", NeverBegan: true } as const;
  return briefly(context, async (client) => {
    if (stack !== undefined)
      await unless("refused", client.request(END, { id: stack, deployment: randomUUID(), body }));
    return await clusterIdOf(client);
  });
}

export async function clusterIdOf(client: Client): Promise<string | undefined> {
  return (await client.request("GET /info")).Swarm?.Cluster?.ID;
}

async function briefly<T>(
  { client, clock }: CommandContext,
  ask: (client: Client) => Promise<T>,
): Promise<T> {
  const limit = new AbortController();
  const timer = clock.after(BRIEF_END_MS, () =>
    limit.abort(new UnavailableError("the manager does not answer")),
  );
  try {
    return await ask(client.with({ signal: limit.signal }));
  } finally {
    timer.cancel();
  }
}
