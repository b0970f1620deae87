/** Runs a sender for each webhook while this manager leads, so that none waits for another. */
import { childController, whenAborted } from "../../../shared/async/signals.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import type { Activity } from "../../leader/loops/loop.js";
import type { EventSource } from "../../monitoring/events/event-log.js";
import { listRecords, recordChange } from "../../store/records/core/read-records.js";
import { NotificationLog } from "./notification-log.js";
import { type SenderOptions, WebhookSender } from "./webhook-sender.js";

interface RunningSender {
  readonly sender: WebhookSender;
  readonly stop: AbortController;
  readonly ended: Promise<void>;
}

/** The notifier outlives a term, because followers keep the log, too. */
export class Notifier implements Activity {
  readonly name = "notifier";
  readonly #options: SenderOptions;
  readonly #log: NotificationLog;
  /** The senders, by the `uid` of their webhook. */
  readonly #running = new Map<string, RunningSender>();

  constructor(events: EventSource, options: SenderOptions) {
    this.#options = { ...options, random: options.random.fork("webhooks") };
    this.#log = new NotificationLog(events, options.store, options.clock);
  }

  async run({ signal }: { readonly signal: AbortSignal }): Promise<void> {
    const { store } = this.#options;
    this.#reconcile(signal);
    this.#log.onAdded = (entry) => this.#running.forEach(({ sender }) => sender.add(entry));
    const watch = store.watch(({ events }) => {
      if (events.some((event) => recordChange(event)?.kind === "webhook")) this.#reconcile(signal);
    });
    await whenAborted(signal);
    watch.close();
    this.#log.onAdded = undefined;
    await Promise.all([...this.#running.values()].map(({ ended }) => ended));
  }

  #reconcile(signal: AbortSignal): void {
    const webhooks = listRecords(this.#options.store.committed, "webhook");
    for (const [uid, { stop }] of this.#running)
      if (!webhooks.some((webhook) => webhook.uid === uid)) stop.abort();
    for (const webhook of webhooks)
      if (!this.#running.has(webhook.uid)) this.#start(webhook, signal);
  }

  #start(webhook: StoredRecord<"webhook">, signal: AbortSignal): void {
    const sender = new WebhookSender(webhook, this.#options);
    for (const entry of this.#log.after(webhook.facts.cursor)) sender.add(entry);
    const stop = childController(signal);
    const ended = sender.run(stop.signal).finally(() => {
      stop[Symbol.dispose]();
      this.#running.delete(webhook.uid);
    });
    this.#running.set(webhook.uid, { sender, stop, ended });
  }
}
