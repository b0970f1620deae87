/** Configs: small, non-secret data that is made available to the tasks that reference it. */
import type { Static } from "@sinclair/typebox";

import { Driver } from "./driver.js";
import { OBJECT_FIELDS } from "./object-version.js";
import type { IDResponse } from "./replies.js";
import { Base64, reply, struct, Text, TextMap } from "./schema.js";

export const ConfigSpec = struct({ Name: Text, Labels: TextMap, Data: Base64, Templating: Driver });
export type ConfigSpec = Static<typeof ConfigSpec>;

export const Config = reply({ ...OBJECT_FIELDS, Spec: ConfigSpec }, {});
export type Config = Static<typeof Config>;

export interface ConfigRoutes {
  "GET /configs": { response: readonly Config[] };
  "GET /configs/:id": { response: Config };
  "POST /configs/create": { body: ConfigSpec; response: IDResponse };
  "POST /configs/:id/update": { body: ConfigSpec; response: undefined };
  "DELETE /configs/:id": { response: undefined };
}
