/** The choices that a webhook has. */

/** Release 0.3.0 keeps a webhook in a secret, which has this reserved prefix before the webhook's name. */
export const WEBHOOK_SECRET_PREFIX = "skep.webhook.";

const EVENTS_OF_0_4 = [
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
const EVENTS_OF_0_3 = [
  "node.down",
  "node.up",
  "deployment.failed",
  "job.failed",
  "backup.failed",
  "certificate.expiring",
];

export const WEBHOOK_EVENTS = [
  ...EVENTS_OF_0_4,
  "problem.opened",
  "problem.escalated",
  "problem.closed",
] as const;
export type WebhookEvent = (typeof WEBHOOK_EVENTS)[number];

interface Subscription {
  readonly events: readonly string[];
  readonly hasAllEvents?: boolean;
}

/** A webhook for all events also gets those that were added after its creation. */
export function subscribedEvents({ events, hasAllEvents }: Subscription): readonly string[] {
  // Earlier releases stored "all" as the list of the events that they knew.
  const isEarlierAll = [EVENTS_OF_0_3, EVENTS_OF_0_4].some((all) => all.join() === events.join());
  return (hasAllEvents ?? isEarlierAll) ? WEBHOOK_EVENTS : events;
}

/** The forms of the body. `chat` is `{"text": …}`, which most chat services take. */
export const WEBHOOK_TYPES = ["json", "chat", "discord", "teams"] as const;
export type WebhookType = (typeof WEBHOOK_TYPES)[number];

/** A leader of release 0.5.0 refuses to update a record whose `type` it does not know. */
interface StoredType {
  readonly type: Exclude<WebhookType, "teams">;
  readonly laterType?: "teams";
}

export function storedType(type: WebhookType): StoredType {
  return type === "teams" ? { type: "chat", laterType: type } : { type };
}

export function webhookType({ laterType, type }: StoredType): WebhookType {
  return laterType ?? type;
}
