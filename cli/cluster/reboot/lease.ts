/**
 * The lease that allows a command to reboot hosts, and the progress that the cluster keeps with it. The next
 * command is the lease's observer: it takes over once it has seen no renewal for the lease's duration. The former
 * command then fails at its next `save`, which precedes each step.
 */
import { randomUUID } from "node:crypto";

import { SECOND_MS } from "../../../shared/core/time.js";
import type { RebootProgress, RebootStatus } from "../../../shared/docker-api/maintenance.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import { leaseRemainingMs, observeLease, REBOOT_LEASE } from "../../../shared/model/lease.js";
import type { CommandContext } from "../../context.js";
import { explainMissingRoute } from "../../earlier-releases/missing-routes.js";
import { keepRenewing } from "../../keep-renewing.js";
import { unless } from "../../optional-answer.js";
import type { Managers } from "../managers.js";
import type { Progress } from "../progress.js";

const POLL_MS = SECOND_MS;

/**
 * Reads the record of reboots, once it is certain that no other command holds the lease.
 * @throws FailedPreconditionError if another command is rebooting hosts
 */
export async function readIdleReboot(
  progress: Progress,
  managers: Managers,
): Promise<RebootStatus> {
  const { clock, interrupted } = progress.context;
  const first = await managers.request("GET /skep/v1/reboot").catch(explainMissingRoute("reboots"));
  if (!first.IsHeld) return first;
  const seconds = REBOOT_LEASE.durationMs / SECOND_MS;
  progress.print(`Checking for ${seconds} s that the earlier command has ended.`);
  // Only the pauses count. While a request waits for an election, the holder cannot renew either.
  let pausedMs = 0;
  const seen = observeLease(undefined, first.Version, pausedMs);
  while (leaseRemainingMs(REBOOT_LEASE, seen, pausedMs) > 0) {
    await clock.sleep(POLL_MS, interrupted);
    pausedMs += POLL_MS;
    const { Version } = await managers.request("GET /skep/v1/reboot");
    if (Version !== seen.version)
      throw new FailedPreconditionError(
        "another `skep cluster reboot` is running: wait until it has ended",
      );
  }
  return first;
}

export class Lease implements AsyncDisposable {
  progress: RebootProgress;
  readonly #context: CommandContext;
  readonly #managers: Managers;
  readonly #holder = randomUUID();
  #renewals: Disposable | undefined;
  #isRenewing = false;

  constructor(context: CommandContext, managers: Managers, progress: RebootProgress) {
    this.#context = context;
    this.#managers = managers;
    this.progress = progress;
  }

  /** @throws ClusterError if the record has changed since this version */
  async acquire(version: number): Promise<void> {
    await this.#managers.request("POST /skep/v1/reboot", {
      body: { Holder: this.#holder, Action: "acquire", Version: version, Progress: this.progress },
    });
    this.#renewals = keepRenewing(this.#context, REBOOT_LEASE, () => this.#renew());
  }

  /**
   * Stores the progress, and renews the lease.
   * @throws ClusterError if another command has taken over
   */
  async save(progress = this.progress): Promise<void> {
    await this.#managers.request("POST /skep/v1/reboot", {
      body: { Holder: this.#holder, Action: "renew", Progress: progress },
    });
    this.progress = progress;
  }

  async finish(): Promise<void> {
    await this.#managers.request("POST /skep/v1/reboot", {
      body: { Holder: this.#holder, Action: "finish" },
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#renewals?.[Symbol.dispose]();
    // A lease that could not be released expires by itself.
    try {
      await unless("failed", this.#sendOnce("release"));
    } catch (error) {
      if (!this.#context.interrupted.aborted) throw error;
    }
  }

  /** A manager that is rebooting may not answer for many periods, in which renewals must not pile up. */
  async #renew(): Promise<void> {
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    try {
      await this.#sendOnce("renew");
    } finally {
      this.#isRenewing = false;
    }
  }

  async #sendOnce(action: "renew" | "release"): Promise<void> {
    const body = { Holder: this.#holder, Action: action };
    await this.#managers.requestOnce("POST /skep/v1/reboot", { body });
  }
}
