/**
 * The loops that need only the leader's context, in the order in which they start. Before them,
 * `manager.ts` starts the parts that it keeps across terms: the dispatcher, `ServiceLoops` and the notifier.
 */
import { rootRotator } from "./certificates/ca/root-rotator.js";
import { membershipReconciler } from "./consensus/membership/membership-reconciler.js";
import { nodeReplacer } from "./consensus/node-replacement/node-replacer.js";
import { drainKeeper } from "./features/drain/drains.js";
import { monitorCaller } from "./features/outside-monitor/monitor-caller.js";
import { addressJobKeeper } from "./features/routes/address-jobs/address-job-keeper.js";
import { certificateLoops } from "./features/routes/certificates/certificate-keeper.js";
import { imageChangeKeeper } from "./features/routes/image-change/image-change.js";
import { routerKeeper } from "./features/routes/router-keeper.js";
import { routeMonitor } from "./features/routes/traffic/route-monitor.js";
import { releaseLoops } from "./features/stacks/deployments/release-loops.js";
import { volumeOperationLoop } from "./features/volumes/operations/volume-operation-loop.js";
import { recordMigrator } from "./leader/earlier-releases/record-migrator.js";
import type { LeaderLoop } from "./leader/loops/loop.js";
import type { LeaderContext } from "./leader-context.js";
import { taskStartMeters } from "./monitoring/metrics/task-start-meter.js";
import { problemKeeper } from "./monitoring/problems/problem-keeper.js";
import { encryptionSwitcher } from "./networks/encryption/encryption-switcher.js";
import { keyRotator } from "./networks/keys/key-rotator.js";

/** Creates a loop for one term, or several loops that work together. */
type CreateLoops = (leader: LeaderContext) => LeaderLoop | readonly LeaderLoop[];

const LOOPS: readonly CreateLoops[] = [
  routeMonitor,
  membershipReconciler,
  nodeReplacer,
  monitorCaller,
  recordMigrator,
  releaseLoops,
  keyRotator,
  encryptionSwitcher,
  routerKeeper,
  imageChangeKeeper,
  drainKeeper,
  addressJobKeeper,
  rootRotator,
  certificateLoops,
  volumeOperationLoop,
  problemKeeper,
  taskStartMeters,
];

export function loopsOfLeader(leader: LeaderContext): LeaderLoop[] {
  return LOOPS.flatMap((create) => create(leader));
}
