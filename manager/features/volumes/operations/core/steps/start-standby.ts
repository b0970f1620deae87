/** A user's choice to go on with the standby of a lost primary, however old it is. */
import { formatTime } from "../../../../../../shared/model/format-time.js";
import { type Node, nodeHostname } from "../../../../../../shared/model/node.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import { currentCopy } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { volumeOf } from "../copies.js";
import type { Source } from "./parts.js";
import {
  groupsOfSet,
  hasLostPrimary,
  isInMoment,
  leaseOf,
  liveStandbyOf,
  reportedMoment,
} from "./standby-moment.js";

export interface ChosenStandby {
  readonly node: Node;
  readonly sources: readonly Source[];
  /** The keys of the sources, and of the rest of their groups. */
  readonly volumes: string[];
  /** Undefined while the standby's rounds are not late yet. */
  readonly takenAtMs: number | undefined;
}

/** Takes all volumes of the set that the standby has. @throws FailedPreconditionError */
export function standbyToStart(view: StoreView, key: string): ChosenStandby {
  const volume = volumeOf(view, key);
  const lease = leaseOf(volume) ?? fail(`volume ${key} has no standby: see \`skep volume ls\``);
  if (!hasLostPrimary(view, volume))
    fail(
      `node ${currentCopy(volume)?.hostname ?? ""} has the volume ${key}, and is not down: \`skep volume move ${key}\` switches to the standby without a loss`,
    );
  const node =
    liveStandbyOf(view, volume) ??
    fail(
      `the standby of volume ${key} is on node ${volume.standby?.node?.hostname ?? ""}, which is down or was removed`,
    );
  const moment = reportedMoment(view, volume);
  if (!isInMoment(volume, moment)) fail(describeIncomplete(key, node));
  const groups = groupsOfSet(view, key).map((group) => ({
    keys: group.map((member) => member.key),
    sources: group
      .filter((member) => leaseOf(member)?.standbyId === lease.standbyId)
      .filter((member) => isInMoment(member, moment))
      .map((member): Source => ({ key: member.key, via: "standby" })),
  }));
  const taken = groups.filter(({ sources }) => sources.length > 0);
  return {
    node,
    sources: taken.flatMap(({ sources }) => sources),
    volumes: taken.flatMap(({ keys }) => keys),
    takenAtMs: Number.isFinite(moment.takenAtMs) ? moment.takenAtMs : undefined,
  };
}

export function describeIncomplete(key: string, standby: Node): string {
  return `the standby on ${nodeHostname(standby)} has no complete copy of volume ${key} yet`;
}

export function describeMoment(takenAtMs: number): string {
  return formatTime(takenAtMs).replace(/\.\d+Z$/, "Z");
}
