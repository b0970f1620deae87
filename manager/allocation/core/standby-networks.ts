/** Finds the networks that a node sets up in advance, so that a takeover or a switchover does not wait for them. */
import type { NetworkId, NodeId } from "../../../shared/model/ids.js";
import type { Volume } from "../../../shared/records/volume.js";
import { allSets, receiversOf } from "../../scheduling/volumes/core/lookup/standby-sets.js";
import { usersOf } from "../../scheduling/volumes/core/lookup/volume-users.js";
import { currentCopy } from "../../scheduling/volumes/core/model/volume-state.js";
import type { StoreEvent } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import { recordChange } from "../../store/records/core/read-records.js";
import { networksOf } from "./revision-networks.js";

/** The networks of the services whose volumes the node receives, or has taken over. */
export function standbyNetworks(view: StoreView, nodeId: NodeId): ReadonlySet<NetworkId> {
  const networks = allSets(view)
    .flat()
    .filter((volume) => nodesOf(view, volume).includes(nodeId))
    .flatMap((volume) => usersOf(view, volume))
    .map(({ service }) => view.revision(service.id, service.revision))
    .filter((revision) => revision !== undefined)
    .flatMap((revision) => networksOf(view, revision));
  return new Set(networks.map(({ id }) => id));
}

/** A standby becomes the primary before it has a task, and must not leave the networks in between. */
function nodesOf(view: StoreView, volume: Volume): readonly (NodeId | undefined)[] {
  return [currentCopy(volume)?.nodeId, ...receiversOf(view, volume)];
}

/** Whether the event may change which node is the standby of which revisions. */
export function mayChangeStandbys(event: StoreEvent): boolean {
  if (event.type === "service") return event.before?.revision !== event.after?.revision;
  const kind = recordChange(event)?.kind;
  return kind === "volume" || kind === "volume-operation";
}
