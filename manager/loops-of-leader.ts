/**
 * The loops that need only the leader's context, in the order in which they start. Before them,
 * `manager.ts` starts the parts that it keeps across terms: the dispatcher, `ServiceLoops` and the notifier.
 */
import { membershipReconciler } from "./consensus/membership/membership-reconciler.js";
import { nodeReplacer } from "./consensus/node-replacement/node-replacer.js";
import { releaseLoops } from "./deployments/release-loops.js";
import { drainKeeper } from "./drains/drains.js";
import { recordMigrator } from "./earlier-releases/record-migrator.js";
import type { LeaderContext } from "./leader-context.js";
import type { LeaderLoop } from "./loops/loop.js";
import { taskStartMeters } from "./monitoring/metrics/task-start-meter.js";
import { encryptionSwitcher } from "./networks/encryption/encryption-switcher.js";
import { keyRotator } from "./networks/keys/key-rotator.js";
import { monitorCaller } from "./outside-monitor/monitor-caller.js";
import { problemKeeper } from "./problems/problem-keeper.js";
import { addressJobKeeper } from "./routes/address-jobs/address-job-keeper.js";
import { certificateLoops } from "./routes/certificates/certificate-keeper.js";
import { imageChangeKeeper } from "./routes/image-change/image-change.js";
import { routerKeeper } from "./routes/router-keeper.js";
import { routeMonitor } from "./routes/traffic/route-monitor.js";
import { rootRotator } from "./trust/ca/root-rotator.js";
import { volumeOperationLoop } from "./volume-operations/volume-operation-loop.js";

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
