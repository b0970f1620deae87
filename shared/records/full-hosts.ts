/** The hosts that had no CPU time to spare when the autoscaler last added replicas. There is one such record. */
import { Type } from "@sinclair/typebox";

import { TextList } from "../docker-api/schema.js";

export const FullHostsFacts = Type.Object({ nodeIds: TextList });
