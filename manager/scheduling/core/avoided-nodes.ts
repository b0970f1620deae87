/** Says which nodes get a task only if no other node accepts it. */
import { MINUTE_MS } from "../../../shared/core/time.js";
import type { NodeId } from "../../../shared/model/ids.js";
import type { Service } from "../../../shared/model/service.js";
import type { StoredRecord } from "../../../shared/records/record.js";
import { isAutoscaled } from "../../../shared/settings/core/replica-range.js";
import { avoidanceSettings, type FailureLog } from "./failure-log.js";

/** The tasks of an increase are placed within this time, even across an election. */
const FULL_HOSTS_KNOWN_MS = MINUTE_MS;

export class AvoidedNodes {
  settings = avoidanceSettings(undefined);
  fullHosts: StoredRecord<"full-hosts"> | undefined;

  /** @param failures the failures of the revision whose tasks are placed */
  of(failures: FailureLog, service: Service | undefined, wallMs: number): ReadonlySet<NodeId> {
    const failing = failures.avoided(wallMs, this.settings);
    const { fullHosts } = this;
    if (fullHosts === undefined || wallMs - fullHosts.updatedAtMs > FULL_HOSTS_KNOWN_MS)
      return failing;
    if (service === undefined || !isAutoscaled(service.frame)) return failing;
    return new Set([...failing, ...(fullHosts.facts.nodeIds as NodeId[])]);
  }
}
