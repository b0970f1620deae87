/** Webhooks, to which the leader posts notifications. All of it is an extension of Skep. */
import type { Static } from "@sinclair/typebox";

import { struct, Text, TextList } from "./schema.js";

/** The body of `POST /skep/v1/webhooks`. */
export const WebhookRequest = struct({
  Name: Text,
  URL: Text,
  /** The default is the format of the chat service in the URL, or else `json`. */
  Type: Text,
  /** By default, all events are sent. */
  Events: TextList,
});
export type WebhookRequest = Static<typeof WebhookRequest>;

/** An entry of `GET /skep/v1/webhooks`. It has no part of the URL, which is a credential. */
export interface ShownWebhook {
  readonly Name: string;
  readonly Type: string;
  readonly Events: readonly string[];
  /** Absent until the first request. */
  readonly LastResult?: WebhookResult;
}

/** This is also the response to `POST /skep/v1/webhooks/{name}/test`. */
export interface WebhookResult {
  readonly At: string;
  readonly State: "delivered" | "retrying" | "failed";
  /** The status of the response, or why there was none. */
  readonly Message: string;
}

export interface WebhookRoutes {
  "GET /skep/v1/webhooks": { response: readonly ShownWebhook[] };
  "POST /skep/v1/webhooks": { body: WebhookRequest; response: undefined };
  "DELETE /skep/v1/webhooks/:id": { response: undefined };
  "POST /skep/v1/webhooks/:id/test": { response: WebhookResult };
}
