/** The choices that a webhook has. */

/** Release 0.3.0 keeps a webhook in a secret, which has this reserved prefix before the webhook's name. */
export const WEBHOOK_SECRET_PREFIX = "skep.webhook.";

export const WEBHOOK_EVENTS = [
  "node.down",
  "node.up",
  "deployment.failed",
  "route.failed",
  "route.recovered",
  "job.failed",
  "backup.failed",
  "certificate.expiring",
  "volume.changed",
  "primary.changed",
  "primary.failed",
] as const;
export type WebhookEvent = (typeof WEBHOOK_EVENTS)[number];

/** The forms of the body. `chat` is `{"text": …}`, which most chat services take. */
export const WEBHOOK_TYPES = ["json", "chat", "discord"] as const;
export type WebhookType = (typeof WEBHOOK_TYPES)[number];
