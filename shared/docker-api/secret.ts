/** Secrets: small data that only the tasks that reference it can read. */
import type { Static } from "@sinclair/typebox";

import { Driver } from "./driver.js";
import { OBJECT_FIELDS } from "./object-version.js";
import type { IDResponse } from "./replies.js";
import { Base64, reply, struct, Text, TextMap } from "./schema.js";

export const SecretSpec = struct({
  Name: Text,
  Labels: TextMap,
  /** Sent when the secret is created, and never returned. */
  Data: Base64,
  Driver,
  Templating: Driver,
});
export type SecretSpec = Static<typeof SecretSpec>;

export const Secret = reply({ ...OBJECT_FIELDS, Spec: SecretSpec }, {});
export type Secret = Static<typeof Secret>;

export interface SecretRoutes {
  "GET /secrets": { response: readonly Secret[] };
  "GET /secrets/:id": { response: Secret };
  "POST /secrets/create": { body: SecretSpec; response: IDResponse };
  "POST /secrets/:id/update": { body: SecretSpec; response: undefined };
  "DELETE /secrets/:id": { response: undefined };
}
