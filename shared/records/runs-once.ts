/**
 * A service of `skep deploy` whose file has no `restart`, and which may therefore end with 0 and stay ended.
 * The key is the service's id. A service without this record is restarted as its spec says.
 */
import { type Static, Type } from "@sinclair/typebox";

import { Text } from "../docker-api/schema.js";

export const RunsOnceFacts = Type.Object({
  /** The digest of the program that has run once. */
  program: Type.Optional(Text),
  /**
   * The service counts as a server, because these tasks have outlasted its deployment. The keys are their ids,
   * and the values say how long each had run by then. It is empty once those tasks have been replaced.
   */
  outlastedMs: Type.Optional(Type.Record(Text, Type.Number())),
});
export type RunsOnceFacts = Static<typeof RunsOnceFacts>;
