/** The times by which the soak judges. A slow or busy machine gets proportionally more. */
import { MINUTE_MS, SECOND_MS } from "../../shared/core/time.js";
import { patienceMs } from "../setup/patience.js";

/** Skep's goal from the loss of any host until orders succeed again (`bench survive`). */
export const FAILOVER_MS = patienceMs(6 * SECOND_MS);
/** Its goal from a condition that needs a person until its problem (`bench trouble`). */
export const NOTICE_MS = patienceMs(MINUTE_MS);
/** Its goal from the first failure of a release that was ready until its undo (`bench release`). */
export const UNDO_MS = patienceMs(MINUTE_MS);
/**
 * From a node being down, or its disk being full, until orders succeed again, if nothing is ready to take over. Skep has no goal for this.
 * A primary that still runs gets 5 s and a clean shutdown, and an application without another replica has to start.
 */
export const TAKEOVER_MS = patienceMs(15 * SECOND_MS);
/** Its goal from the loss of a host until visitors are served on the standby (`bench standby`). */
export const STANDBY_MS = patienceMs(15 * SECOND_MS);
/** Its goal for the writes before that loss which the standby lacks. */
export const LOSS_MS = patienceMs(5 * SECOND_MS);
/** Its goal for a planned switch to the standby. */
export const SWITCH_MS = patienceMs(5 * SECOND_MS);
/** The default policy starts no older standby, however slow the machine is. */
export const MAX_AGE_MS = MINUTE_MS;
/** From the return of a host until what had to wait for it serves again. Skep has no goal for this. */
export const RECOVERY_MS = patienceMs(45 * SECOND_MS);
/** A command, an operation or an answer of the managers that takes longer is stuck. The time of faults does not count. */
export const STUCK_MS = patienceMs(5 * MINUTE_MS);
