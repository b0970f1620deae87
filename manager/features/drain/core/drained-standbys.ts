/** What a drain means for the volumes with a standby. The leader moves them by itself once their node is drained. */
import type { PlannedMove } from "../../../../shared/docker-api/maintenance.js";
import type { TaskId } from "../../../../shared/model/ids.js";
import { type Node, nodeHostname } from "../../../../shared/model/node.js";
import type { Volume } from "../../../../shared/records/volume.js";
import { allSets, canHavePool } from "../../../scheduling/volumes/core/lookup/standby-sets.js";
import { tasksOfVolume } from "../../../scheduling/volumes/core/lookup/volume-users.js";
import type { StoreView } from "../../../store/core/view.js";
import { homeOf, volumeOf } from "../../volumes/operations/core/copies.js";
import { chooseStandby } from "../../volumes/operations/core/standbys/choose-standby.js";
import { switchoverOf } from "../../volumes/operations/core/standbys/switchover.js";
import {
  isInMoment,
  liveStandbyOf,
  reportedMoment,
} from "../../volumes/operations/core/steps/standby-moment.js";

export interface DrainedStandbys {
  readonly switches: PlannedMove[];
  /** The tasks that follow a switch. */
  readonly switched: Set<TaskId>;
  /** For the tasks that would keep running, why no node can take their set. */
  readonly refusals: Map<TaskId, string>;
}

export function drainedStandbys(view: StoreView, nodes: readonly Node[]): DrainedStandbys {
  const result: DrainedStandbys = { switches: [], switched: new Set(), refusals: new Map() };
  const leavingIds = nodes.map(({ id }) => id);
  const seen = new Set<string>();
  for (const volume of allSets(view).flat()) {
    const home = homeOf(view, volume);
    if (home === undefined || !leavingIds.includes(home.id) || seen.has(volume.key)) continue;
    const switchover = switchoverOf(view, volume, leavingIds);
    if (switchover === undefined) continue;
    const { target, volumes: keys } = switchover;
    for (const key of keys) seen.add(key);
    const tasks = keys.flatMap((key) => tasksOfVolume(view, volumeOf(view, key)));
    if (target === undefined) {
      for (const { id } of tasks) result.refusals.set(id, switchover.refusal);
      continue;
    }
    result.switches.push({
      Keys: keys,
      FromID: home.id,
      ToID: target.id,
      To: nodeHostname(target),
    });
    for (const { id } of tasks) result.switched.add(id);
  }
  return result;
}

/** It leaves out the sets that no node could be the standby of, because waiting would not help them. */
export function lateStandbys(view: StoreView): string[] {
  return allSets(view)
    .map((set) => describeLate(view, set))
    .filter((sentence) => sentence !== undefined);
}

function describeLate(view: StoreView, set: readonly Volume[]): string | undefined {
  const late = set.find((volume) => {
    const moment = reportedMoment(view, volume);
    const isReady = liveStandbyOf(view, volume)?.status.state === "ready";
    return !isReady || !isInMoment(volume, moment) || Number.isFinite(moment.takenAtMs);
  });
  const home = late && homeOf(view, late);
  if (late === undefined || home === undefined || !canHavePool(home)) return undefined;
  const standby = liveStandbyOf(view, late);
  if (standby !== undefined)
    return `the standby of volume ${late.key} on ${nodeHostname(standby)} is not current yet`;
  return chooseStandby(view, set) && `volume ${late.key} has no standby yet`;
}
