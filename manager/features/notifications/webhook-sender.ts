/** Delivers the notifications of one webhook in their order, one request at a time. */
import { retry } from "../../../shared/async/retry.js";
import { abortable, childController, pause } from "../../../shared/async/signals.js";
import { Wakeup } from "../../../shared/async/wakeup.js";
import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import type { Measurements } from "../../../shared/metrics/measurements.js";
import { subscribedEvents } from "../../../shared/model/webhook.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import { type ChangedFacts, updateRecord } from "../../store/records/write-records.js";
import type { StoreAccess } from "../../store/store-access.js";
import { gatherMs, isUrgent, RETRY, stateAfter, STORM_MS } from "./core/delivery.js";
import { payload } from "./core/payload.js";
import { type LoggedNotification, NOTIFICATIONS_MAX } from "./notification-log.js";
import { post, receiverOf } from "./post.js";

export interface SenderOptions {
  readonly store: StoreAccess;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly measurements?: Measurements | undefined;
}

export class WebhookSender {
  readonly #webhook: StoredRecord<"webhook">;
  readonly #options: SenderOptions;
  readonly #queue: LoggedNotification[] = [];
  readonly #wakeup = new Wakeup();
  /** Shortens the gathering that is under way. */
  #hurry: (() => void) | undefined;

  constructor(webhook: StoredRecord<"webhook">, options: SenderOptions) {
    this.#webhook = webhook;
    this.#options = { ...options, logger: options.logger.child({ webhook: webhook.key }) };
    // An alert on the increase needs a sample from before the first failure.
    this.#count("webhookFailures", 0);
    this.#count("webhookDrops", 0);
  }

  add(entry: LoggedNotification): void {
    if (!subscribedEvents(this.#webhook.facts).includes(entry.event)) return;
    if (this.#queue.push(entry) > NOTIFICATIONS_MAX) {
      this.#queue.shift();
      this.#count("webhookDrops", 1);
    }
    if (isUrgent(entry)) this.#hurry?.();
    this.#wakeup.wake();
  }

  /** Runs until aborted. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    const { result } = this.#webhook.facts;
    if (result?.State === "retrying" && this.#queue.length === 0) {
      const message = `${result.Message}; the next leader did not have the notifications`;
      this.#count("webhookFailures", 1);
      await this.#record({ result: { ...result, State: "failed", Message: message } }, signal);
    }
    let sentAtMs: number[] = [];
    while (!signal.aborted) {
      if (this.#queue.length === 0) {
        await this.#wakeup.wait(signal);
        continue;
      }
      sentAtMs = sentAtMs.filter((atMs) => clock.nowMs() - atMs < STORM_MS);
      await this.#gather(sentAtMs.length, signal);
      await this.#deliver(this.#queue.splice(0), signal).catch((error: unknown) => {
        if (!signal.aborted) logger.error({ error }, "failed to send notifications");
      });
      sentAtMs.push(clock.nowMs());
    }
  }

  async #gather(recentMessages: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    if (!this.#queue.some(isUrgent)) {
      using gathering = childController(signal);
      this.#hurry = () => gathering.abort();
      await pause(clock, gatherMs(recentMessages), gathering.signal);
      this.#hurry = undefined;
    }
    if (this.#queue.some(isUrgent)) await pause(clock, gatherMs(0), signal);
  }

  async #deliver(batch: readonly LoggedNotification[], signal: AbortSignal): Promise<void> {
    const { clock, logger, random, store } = this.#options;
    const body = payload(receiverOf(this.#webhook), store.committed.cluster()?.id ?? "", batch);
    const { id, sequence } = batch.at(-1) as LoggedNotification;
    let attempts = 0;
    let retryAfterMs = 0;
    const attempt = async (): Promise<void> => {
      attempts++;
      const outcome = await post(this.#webhook, body, clock, signal);
      signal.throwIfAborted();
      const state = stateAfter(outcome, attempts);
      const result = {
        At: new Date(clock.wallMs()).toISOString(),
        State: state,
        Message: outcome.message,
      };
      if (state !== "delivered") {
        this.#count("webhookFailures", 1);
        logger.warn({ problem: outcome.message, attempts, state }, "a webhook failed");
      }
      if (state === "failed") this.#count("webhookDrops", batch.length);
      if (state !== "retrying") return this.#record({ result, cursor: { id, sequence } }, signal);
      await this.#record({ result }, signal);
      retryAfterMs = outcome.retryAfterMs ?? 0;
      throw new UnavailableError(outcome.message);
    };
    const onFailure = (cause: unknown): void => {
      if (!(cause instanceof UnavailableError)) throw cause;
    };
    const wait = (delayMs: number): Promise<void> =>
      clock.sleep(Math.max(delayMs, retryAfterMs), signal);
    await retry(attempt, { ...RETRY, clock, random, onFailure, wait }, signal);
  }

  /**
   * Stores the progress. If that write fails, sending goes on, and the next leader may repeat some
   * notifications.
   */
  async #record(progress: ChangedFacts<"webhook">, signal: AbortSignal): Promise<void> {
    const { logger, store } = this.#options;
    const written = store.update((tx) => updateRecord(tx, this.#webhook, progress));
    await abortable(written, signal).catch((error: unknown) => {
      if (!signal.aborted) logger.warn({ error }, "failed to store the result of a webhook");
    });
  }

  #count(counter: "webhookDrops" | "webhookFailures", amount: number): void {
    this.#options.measurements?.[counter].inc({ webhook: this.#webhook.key }, amount);
  }
}
