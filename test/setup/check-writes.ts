/** The checks of a user's writes with all features, for tests that run the leader's loops themselves. */
import { checkWritesOf } from "../../manager/api/access/check-writes.js";
import type { CheckWrites } from "../../manager/leader/operations/operation-kind.js";
import { FEATURES } from "../../node/features.js";

export const checkAllWrites: CheckWrites = (tx, by) => checkWritesOf(tx, by, FEATURES);
