/**
 * The loops of a term, in the order in which they start. Before them, `manager.ts` starts the dispatcher
 * and the loops of tasks.
 */
import { rootRotator } from "./certificates/ca/root-rotator.js";
import { membershipReconciler } from "./consensus/membership/membership-reconciler.js";
import { nodeReplacer } from "./consensus/node-replacement/node-replacer.js";
import { recordMigrator } from "./leader/earlier-releases/record-migrator.js";
import type { LeaderLoop } from "./leader/loops/loop.js";
import type { LeaderContext } from "./leader-context.js";
import type { ManagerPart } from "./manager-feature.js";
import { taskStartMeters } from "./monitoring/metrics/task-start-meter.js";
import { problemKeeper } from "./monitoring/problems/problem-keeper.js";
import { encryptionSwitcher } from "./networks/encryption/encryption-switcher.js";
import { keyRotator } from "./networks/keys/key-rotator.js";

export function loopsOfLeader(leader: LeaderContext, parts: readonly ManagerPart[]): LeaderLoop[] {
  return [
    membershipReconciler(leader),
    nodeReplacer(leader),
    recordMigrator(leader),
    keyRotator(leader),
    encryptionSwitcher(leader),
    rootRotator(leader),
    ...parts.flatMap((part) => part.loops?.() ?? []),
    problemKeeper(leader),
    ...taskStartMeters(leader),
  ];
}
