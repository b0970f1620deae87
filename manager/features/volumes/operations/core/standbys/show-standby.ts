/** The standby of a volume as the API shows it. */
import { SECOND_MS } from "../../../../../../shared/core/time.js";
import type { StandbyStatus } from "../../../../../../shared/docker-api/volume.js";
import { formatTime } from "../../../../../../shared/model/format-time.js";
import type { NodeId } from "../../../../../../shared/model/ids.js";
import { nodeHostname } from "../../../../../../shared/model/node.js";
import type { NodeMoments } from "../../../../../../shared/model/standby/moment.js";
import { DEFAULT_MAX_AGE_MS } from "../../../../../../shared/model/standby/standby-policy.js";
import type { Volume } from "../../../../../../shared/records/volume.js";
import { allSets } from "../../../../../scheduling/volumes/core/lookup/standby-sets.js";
import type { StoreView } from "../../../../../store/core/view.js";
import { standbyStateOf, type WithNode } from "./standby-state.js";

/** What the standbys have answered. A node that has not answered is absent. */
export interface StandbyAnswers {
  /** By the wall clock. */
  readonly atMs: number;
  readonly byNode: ReadonlyMap<NodeId, NodeMoments>;
}

/** The nodes that can be asked for the ages of their standbys. */
export function standbyNodeIds(view: StoreView): NodeId[] {
  const ids = new Set(allSets(view).flatMap((set) => set.map(({ standby }) => standby.node?.id)));
  return [...ids]
    .filter((id) => id !== undefined)
    .filter((id) => view.node(id)?.status.state === "ready");
}

/** Without answers, the status has no age. Undefined if the volume should have no standby. */
export function showStandby(
  view: StoreView,
  volume: Volume,
  answers?: StandbyAnswers,
): StandbyStatus | undefined {
  const state = standbyStateOf(view, volume);
  if (state === undefined) return undefined;
  const MaxAgeSeconds = (volume.standby?.maxAgeMs ?? DEFAULT_MAX_AGE_MS) / SECOND_MS;
  if (!("node" in state)) return { State: state.kind, MaxAgeSeconds, Reason: state.reason };
  const { error, kind, lateSinceMs, node, obstacle } = state;
  const measured = answers && measurements(volume, state, answers);
  // The stored report lags behind the answer.
  const isLate = kind === "current" && (measured?.AgeSeconds ?? 0) > MaxAgeSeconds;
  return {
    State: isLate ? "late" : kind,
    MaxAgeSeconds,
    NodeID: node.id,
    Hostname: nodeHostname(node),
    ...measured,
    ...(lateSinceMs !== undefined && { LateSince: formatTime(lateSinceMs) }),
    ...(error !== undefined && { Reason: error }),
    ...(obstacle !== undefined && { Obstacle: obstacle }),
  };
}

function measurements(
  { key, standby }: Volume,
  { kind, lateSinceMs, node }: WithNode,
  { atMs, byNode }: StandbyAnswers,
): Pick<StandbyStatus, "AgeSeconds" | "CopiedBytes"> {
  const { moments = [], transfers = [] } = byNode.get(node.id) ?? {};
  if (kind === "copying") {
    const transfer = transfers.find((first) => first.key === key);
    return transfer === undefined ? {} : { CopiedBytes: transfer.bytes };
  }
  const moment = moments.find(({ volumes }) =>
    volumes.some((volume) => volume.key === key && volume.copyId === standby?.node?.copyId),
  );
  const ageMs = moment?.ageMs ?? (lateSinceMs === undefined ? undefined : atMs - lateSinceMs);
  return ageMs === undefined ? {} : { AgeSeconds: Math.max(0, Math.round(ageMs)) / SECOND_MS };
}
