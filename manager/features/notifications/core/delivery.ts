/** When notifications are sent, and what follows from the receiver's response. */
import { type BackOff, backOffMs } from "../../../../shared/core/back-off.js";
import { MINUTE_MS, SECOND_MS } from "../../../../shared/core/time.js";
import type { WebhookResult } from "../../../../shared/docker-api/webhook.js";
import type { Notification } from "./notification.js";

/** The delays between these attempts add up to between 19 and 39 minutes. */
const ATTEMPTS_MAX = 15;
export const RETRY: BackOff = { firstMs: 2 * SECOND_MS, limitMs: 5 * MINUTE_MS };
/** A wrong header must not silence a webhook for days. */
const RETRY_AFTER_MAX_MS = 15 * MINUTE_MS;

/**
 * The waits during which a message gathers notifications. Slack and Google Chat take one message
 * per second.
 */
const GATHER: BackOff = { firstMs: SECOND_MS, limitMs: MINUTE_MS };
/** Messages count as one storm within this time. */
export const STORM_MS = 10 * MINUTE_MS;

export interface Outcome {
  /** `refused`: another attempt would have the same result. */
  readonly kind: "delivered" | "unavailable" | "refused";
  /**
   * The message has no part of the URL, which is secret, and no text of the receiver, which might
   * quote the URL.
   */
  readonly message: string;
  readonly retryAfterMs?: number;
}

/**
 * How long the next message gathers notifications.
 * @param recent the number of messages that were sent within `STORM_MS`
 */
export function gatherMs(recent: number): number {
  return backOffMs(GATHER, recent + 1);
}

/**
 * A new problem does not wait for a storm to end. Problems are already damped, and grouped by their
 * cause.
 */
export function isUrgent({ event }: Notification): boolean {
  return event === "problem.opened" || event === "problem.escalated";
}

const HTTP = {
  ok: 200,
  firstRedirect: 300,
  firstClientError: 400,
  requestTimeout: 408,
  tooManyRequests: 429,
  firstServerError: 500,
};

/** @param retryAfter the header: seconds, or a date (RFC 9110, 10.2.3) */
export function outcomeOf(status: number, retryAfter: string | undefined, wallMs: number): Outcome {
  const message = `status ${status}`;
  if (status >= HTTP.ok && status < HTTP.firstRedirect) return { kind: "delivered", message };
  if (status >= HTTP.firstRedirect && status < HTTP.firstClientError)
    return { kind: "refused", message: `${message}: redirects are not followed` };
  const isTemporary =
    status >= HTTP.firstServerError ||
    status === HTTP.requestTimeout ||
    status === HTTP.tooManyRequests;
  if (!isTemporary) return { kind: "refused", message };
  const text = retryAfter ?? "0";
  const askedMs = /^\d+(\.\d+)?$/.test(text) ? Number(text) * SECOND_MS : Date.parse(text) - wallMs;
  const retryAfterMs = askedMs > 0 ? Math.min(askedMs, RETRY_AFTER_MAX_MS) : 0;
  return { kind: "unavailable", message, retryAfterMs };
}

export function stateAfter({ kind }: Outcome, attempts: number): WebhookResult["State"] {
  if (kind === "delivered") return kind;
  return kind === "unavailable" && attempts < ATTEMPTS_MAX ? "retrying" : "failed";
}
