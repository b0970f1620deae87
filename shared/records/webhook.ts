/** The record of a webhook. Its key is the webhook's name, and its private part is the URL. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Flag, Text, TextList, Timestamp, Uint64 } from "../docker-api/schema.js";

/** The last notification that was delivered or given up. The next leader continues after it. */
const Cursor = Type.Object({
  /** Absent before the first notification. */
  id: Type.Optional(Text),
  /** Sequence number of the store at that notification, or when the webhook was created. */
  sequence: Uint64,
});
export type Cursor = Static<typeof Cursor>;

export const WebhookFacts = Type.Object({
  type: choice("json", "chat", "discord"),
  /** Takes precedence over `type`. Releases up to 0.5.0 ignore it. */
  laterType: Type.Optional(choice("teams")),
  /** The list may have events that only a later release knows. */
  events: TextList,
  /** Whether the user chose no events, and so wants all. Absent up to release 0.4.0. */
  hasAllEvents: Type.Optional(Flag),
  cursor: Cursor,
  result: Type.Optional(
    Type.Object({ At: Timestamp, State: choice("delivered", "retrying", "failed"), Message: Text }),
  ),
});
