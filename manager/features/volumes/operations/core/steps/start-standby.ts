/** A user's choice to go on with the standby of a lost primary, or with a former one, however old it is. */
import { formatTime } from "../../../../../../shared/model/format-time.js";
import {
  isDown,
  type Node,
  nodeAvailability,
  nodeHostname,
} from "../../../../../../shared/model/node.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { fail } from "../../../../../leader/operations/core/step.js";
import { replicationReport } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import {
  currentCopy,
  nodesWithMoment,
} from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { volumeOf } from "../copies.js";
import type { Source } from "./parts.js";
import {
  groupsOfSet,
  hasLostPrimary,
  leaseOf,
  liveStandbyOf,
  provesFence,
  startableStandby,
} from "./standby-moment.js";

export interface ChosenStandby {
  readonly node: Node;
  readonly sources: readonly Source[];
  /** The keys of the sources, and of the rest of their groups. */
  readonly volumes: string[];
  /** Undefined while the standby's rounds are not late yet. */
  readonly takenAtMs: number | undefined;
  readonly warnings: readonly string[];
}

/** Takes all volumes of the set that the standby has. @throws FailedPreconditionError */
export function standbyToStart(view: StoreView, key: string): ChosenStandby {
  const volume = volumeOf(view, key);
  const primary = currentCopy(volume)?.hostname ?? "";
  if (leaseOf(volume) !== undefined && !hasLostPrimary(view, volume))
    fail(
      `node ${primary} has the volume ${key}, and is not down: \`skep volume move ${key}\` makes a switchover to the standby, which loses nothing`,
    );
  const { node, takenAtMs } =
    (hasLostPrimary(view, volume) ? startableStandby(view, volume) : undefined) ??
    fail(describeUnstartable(view, volume));
  const isReceived = (member: Volume): boolean =>
    nodesWithMoment(view, member, currentCopy(member)).some(({ id }) => id === node.id) &&
    replicationReport(node, member.key)?.LateSince === replicationReport(node, key)?.LateSince;
  const taken = groupsOfSet(view, key).filter((group) => group.some(isReceived));
  const received = taken.flat().filter(isReceived);
  const unfenced = `Skep cannot fence node ${primary} for this standby: make sure that the host is switched off, or its tasks may still serve`;
  const warnings = received.every((member) => provesFence(node, member)) ? [] : [unfenced];
  if (nodeAvailability(node) !== "active")
    warnings.push(
      `the services start only once node ${nodeHostname(node)} is active: run \`skep node update --availability active ${nodeHostname(node)}\``,
    );
  return {
    node,
    sources: received.map((member): Source => ({ key: member.key, via: "standby" })),
    volumes: taken.flat().map((member) => member.key),
    takenAtMs: Number.isFinite(takenAtMs) ? takenAtMs : undefined,
    warnings,
  };
}

function describeUnstartable(view: StoreView, volume: Volume): string {
  const { key, standby } = volume;
  const [away] = nodesWithMoment(view, volume, currentCopy(volume)).filter((node) => isDown(node));
  if (away !== undefined && away.id !== standby?.node?.id && hasLostPrimary(view, volume))
    return `the former standby of volume ${key} is on node ${nodeHostname(away)}, which is down`;
  if (leaseOf(volume) === undefined) return `volume ${key} has no standby: see \`skep volume ls\``;
  const node = liveStandbyOf(view, volume);
  return node === undefined
    ? `the standby of volume ${key} is on node ${standby?.node?.hostname ?? ""}, which is down or was removed`
    : describeIncomplete(key, node);
}

export function describeIncomplete(key: string, standby: Node): string {
  return `the standby on ${nodeHostname(standby)} has no complete copy of volume ${key} yet`;
}

export function describeMoment(takenAtMs: number): string {
  return formatTime(takenAtMs).replace(/\.\d+Z$/, "Z");
}
