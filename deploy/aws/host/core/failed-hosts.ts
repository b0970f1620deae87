/** Finds instances that work for EC2, but not for the cluster, so that their group replaces them. */
import { MINUTE_MS } from "../../../../shared/core/time.js";
import { START_LIMIT_MINUTES } from "../../core/shared-settings.js";
import {
  hasDataToKeep,
  type Instance,
  lacksInstances,
  type Situation,
  troubledHosts,
} from "./situation.js";

const LIMITS_MS = {
  /** A reboot must not cost the host its instance. */
  down: 5 * MINUTE_MS,
  /** In a group without a launch hook, an instance is in service while it installs Skep. */
  missing: START_LIMIT_MINUTES * MINUTE_MS,
  leaving: Number.POSITIVE_INFINITY,
};

/**
 * Chooses one instance at a time, and only of a complete group. If the cause is not on the hosts, the
 * first replacement fails too, and the other hosts stay.
 */
export function instanceToReplace(situation: Situation): Instance | undefined {
  const { instances, nodes, waitedMs } = situation;
  const troubled = troubledHosts(situation);
  return instances.find(({ group, id }) => {
    const trouble = troubled.get(id);
    if (trouble === undefined || (waitedMs.get(id) ?? 0) < LIMITS_MS[trouble]) return false;
    const hasData = nodes.some((node) => node.hostname === id && hasDataToKeep(node, situation));
    return !lacksInstances(group, situation) && (group.retains || !hasData);
  });
}
