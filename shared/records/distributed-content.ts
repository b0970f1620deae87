/** What is known of replicated or shared data, since its first backup or restore. */
import { type Static, Type } from "@sinclair/typebox";

import { Text, TextList } from "../docker-api/schema.js";

export const DistributedContent = Type.Object({
  /** The lineage of the content's backups. */
  lineage: Text,
  /**
   * The lineages of the members' copies that have had the content, or the ids of nodes that could mount the
   * share. If none of them is present any more, the content may have started empty.
   */
  holders: TextList,
  /** The identity that its archive has reported. Members with that identity have the content. */
  database: Type.Optional(Text),
  /** A restore has begun to overwrite the content, and was not seen to succeed. */
  isUnfinished: Type.Optional(Type.Boolean()),
  /** The id of the backup to which a revert returns. */
  keptId: Type.Optional(Text),
});
export type DistributedContent = Static<typeof DistributedContent>;
