/**
 * Finds out when this host's routers have finished with the tasks that serve no longer. The leader holds
 * back the stop of these tasks until then.
 */
import { Wakeup } from "../../shared/async/wakeup.js";
import type { TaskId } from "../../shared/model/ids.js";
import { type Endpoint, type OverlayNetwork, versionOf } from "../../shared/model/node-networks.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Caddy } from "./caddy.js";
import { REFRESH_MS } from "./core/caddy-proxy.js";

interface RequestDrainOptions {
  readonly networks: () => readonly Pick<OverlayNetwork, "endpoints">[];
  /** Returns all Caddies, including those that are stopping and still finish their requests. */
  readonly caddies: () => readonly Pick<Caddy, "busyAddresses">[];
  /** The tasks that still get new requests, although they may serve no longer. */
  readonly retained: () => ReadonlySet<TaskId>;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Confirms a network state, with the tasks that still have requests under way. */
type Confirm = (busy: readonly TaskId[]) => void;

/**
 * The time for the DNS server to read its new state, and for requests that have just chosen a task.
 */
const MARGIN_MS = 100;
const POLL_MS = 200;
/** The time for a browser to request the assets of the last page that a version has served. */
const ASSETS_MS = 2_000;

export class RequestDrain {
  readonly #options: RequestDrainOptions;
  readonly #wakeup = new Wakeup();
  /** The tasks to which the routers send new requests. */
  #reached: ReadonlySet<TaskId> = new Set();
  /** The time from which no new request goes to a task that has left `#reached`. */
  #leftMs = 0;
  /** Until when the last tasks of a replaced version count as busy. */
  readonly #assetsUntilMs = new Map<TaskId, number>();
  /** Network states that are not confirmed yet, oldest first. */
  #waiting: { readonly confirm: Confirm; readonly dueMs: number }[] = [];

  constructor(options: RequestDrainOptions) {
    this.#options = options;
  }

  /**
   * Calls `confirm` once no router here sends new requests to a task that the networks have lost, and
   * again when the busy tasks change, until a later state is confirmed.
   */
  follow(confirm: Confirm): void {
    const { caddies, clock } = this.#options;
    const serving = this.#routed().filter(({ state }) => state === "serving");
    const reached = new Set(serving.map(({ taskId }) => taskId));
    if (caddies().length > 0 && [...this.#reached].some((taskId) => !reached.has(taskId)))
      this.#leftMs = clock.nowMs() + REFRESH_MS + MARGIN_MS;
    if (caddies().length > 0) this.#keepForAssets(serving);
    this.#reached = reached;
    this.#waiting.push({ confirm, dueMs: this.#leftMs });
    this.#wakeup.wake();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    let confirm: Confirm | undefined;
    let reported = "";
    while (!signal.aborted) {
      const nowMs = clock.nowMs();
      const due = this.#waiting.findLast(({ dueMs }) => dueMs <= nowMs);
      this.#waiting = this.#waiting.filter(({ dueMs }) => dueMs > nowMs);
      confirm = due?.confirm ?? confirm;
      const busy = due !== undefined || reported !== "" ? await this.#busyTasks() : [];
      if (due !== undefined || busy.join() !== reported) confirm?.(busy);
      reported = busy.join();
      const waitMs = Math.min(
        (this.#waiting[0]?.dueMs ?? Infinity) - clock.nowMs(),
        busy.length > 0 ? POLL_MS : Infinity,
      );
      if (waitMs === Infinity) await this.#wakeup.wait(signal);
      else if (waitMs > 0) await this.#wakeup.waitAtMost(clock, waitMs, signal);
    }
  }

  #keepForAssets(serving: readonly Endpoint[]): void {
    const nowMs = this.#options.clock.nowMs();
    for (const [taskId, untilMs] of this.#assetsUntilMs)
      if (untilMs <= nowMs) this.#assetsUntilMs.delete(taskId);
    for (const { routed, state, taskId } of this.#routed()) {
      if (state === "serving" || routed?.pool !== "main" || !this.#reached.has(taskId)) continue;
      const siblings = serving
        .map((other) => other.routed)
        .filter((other) => other !== undefined)
        .filter(({ serviceId }) => serviceId === routed.serviceId);
      const isLast = siblings.every((sibling) => versionOf(sibling) !== versionOf(routed));
      const isReplaced = siblings.some(({ revision }) => revision > routed.revision);
      if (isLast && isReplaced) this.#assetsUntilMs.set(taskId, nowMs + ASSETS_MS);
    }
  }

  async #busyTasks(): Promise<TaskId[]> {
    const { caddies, clock, logger, retained } = this.#options;
    const left = this.#routed().filter(({ state }) => state !== "serving");
    if (left.length === 0) return [];
    for (const taskId of retained()) this.#assetsUntilMs.set(taskId, clock.nowMs() + ASSETS_MS);
    const asked = caddies().map((caddy) =>
      caddy.busyAddresses().catch((error: unknown) => {
        // A Caddy that starts or has ended has no requests.
        logger.debug({ error }, "cannot read the requests of the router");
        return [];
      }),
    );
    const busy = new Set((await Promise.all(asked)).flat());
    const servesAssets = (taskId: TaskId): boolean =>
      clock.nowMs() < (this.#assetsUntilMs.get(taskId) ?? 0);
    return left
      .filter(
        ({ addresses, taskId }) =>
          servesAssets(taskId) || addresses.some((address) => busy.has(address)),
      )
      .map(({ taskId }) => taskId);
  }

  #routed(): Endpoint[] {
    return this.#options
      .networks()
      .flatMap(({ endpoints }) => endpoints.filter(({ routed }) => routed));
  }
}
