/** How far the standby of a volume is, by the stored reports of the nodes. */
import { isDown, type Node } from "../../../../../../shared/model/node.js";
import { standbyPolicyOf } from "../../../../../../shared/model/standby/standby-policy.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { mayBeOutdated } from "../../../../../scheduling/volumes/core/lookup/awaited-nodes.js";
import { operationOf } from "../../../../../scheduling/volumes/core/lookup/read-volumes.js";
import {
  replicationReport,
  setOf,
} from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import { usersOf } from "../../../../../scheduling/volumes/core/lookup/volume-users.js";
import {
  isCommitted,
  isConversion,
  isFromStandby,
} from "../../../../../scheduling/volumes/core/model/operation-kinds.js";
import { currentNode } from "../../../../../scheduling/volumes/core/model/volume-state.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { groupOf } from "../../../records/core/volume-group.js";
import { homeOf } from "../copies.js";
import { isInMoment, reportedMoment } from "../steps/standby-moment.js";
import { chooseStandby } from "./choose-standby.js";
import { conversionObstacle, failedConversions, needsConversion } from "./convert.js";
import { standbyOutlook } from "./standby-outlook.js";

export type StandbyState = WithoutNode | WithNode;

interface WithoutNode {
  /** `preparing`: the leader is about to choose a node, or must convert the volume first. */
  readonly kind: "none" | "preparing";
  readonly reason: string;
}

export interface WithNode {
  readonly kind: "copying" | "current" | "late" | "taking-over";
  readonly node: Node;
  /** When the last complete round began, if the rounds are late. */
  readonly lateSinceMs?: number | undefined;
  /** Why the rounds keep failing. */
  readonly error?: string | undefined;
  /** Why the services could not start on the node. */
  readonly obstacle?: string | undefined;
}

/** Undefined if the volume should have no standby. */
export function standbyStateOf(view: StoreView, volume: Volume): StandbyState | undefined {
  const { key, standby } = volume;
  if (standby === undefined) return ofIgnoredSetting(view, volume);
  if (standby.isEnding === true) return undefined;
  const node = standby.node && view.node(standby.node.id);
  const running = operationOf(view, key);
  if (node !== undefined && running && isFromStandby(running) && !isCommitted(running))
    return { kind: "taking-over", node };
  const obstacle = standbyOutlook(view, key);
  if (node === undefined || isDown(node))
    return { kind: isPreparing(view, volume) ? "preparing" : "none", reason: obstacle ?? "" };

  const { Error: ofReceiver, LateSince } = replicationReport(node, key) ?? {};
  const error = replicationReport(homeOf(view, volume), key)?.Error ?? ofReceiver;
  if (!isInMoment(volume, reportedMoment(view, volume)))
    return { kind: "copying", node, error, obstacle };
  if (LateSince === undefined) return { kind: "current", node, obstacle };
  return { kind: "late", node, lateSinceMs: Date.parse(LateSince), error, obstacle };
}

/** No spec shows the options of an external volume, so its setting is accepted. */
function ofIgnoredSetting(view: StoreView, volume: Volume): WithoutNode | undefined {
  if (Object.keys(volume.options.driver).length === 0) return undefined;
  const isAsked = usersOf(view, volume).some(({ service }) =>
    standbyPolicyOf(service.frame.Labels, volume.name),
  );
  const reason = "it was created with driver options, which a copy on another host would lack";
  return isAsked ? { kind: "none", reason } : undefined;
}

function isPreparing(view: StoreView, volume: Volume): boolean {
  if (isConversion(operationOf(view, volume.key))) return true;
  const home = currentNode(view, volume);
  if (home?.status.state !== "ready" || volume.standby?.node !== undefined) return false;
  if (mayBeOutdated(view, volume)) return false;
  if (!needsConversion(view, volume))
    return chooseStandby(view, setOf(view, volume.key)) !== undefined;
  const canBegin = conversionObstacle(view, groupOf(view, volume.key), home) === undefined;
  return canBegin && failedConversions(volume).length === 0;
}
