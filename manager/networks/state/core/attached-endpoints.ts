/**
 * The endpoints of containers that users attached to a network. They have an address while
 * attached, and DNS names while running: the container's name, as in Docker.
 */
import type { Attachment } from "../../../../shared/model/attachment.js";
import type { NetworkId } from "../../../../shared/model/ids.js";
import { macOf } from "../../../../shared/model/mac-address.js";
import type { Endpoint } from "../../../../shared/model/node-networks.js";
import type { StoreView } from "../../../store/core/view.js";
import { lookupRankOn } from "./lookup-ranks.js";
import { SHORT_ID_LENGTH } from "./service-endpoints.js";

/** The endpoints are sorted by id. */
export function attachedEndpoints(view: StoreView, networkId: NetworkId): readonly Endpoint[] {
  const endpoints: Endpoint[] = [];
  for (const attachment of view.attachments()) {
    const { id: taskId, nodeId, addresses: all = [] } = attachment;
    const addresses = all.find((allocated) => allocated.networkId === networkId)?.addresses ?? [];
    if (addresses.length === 0) continue;
    const isNodeUp = view.node(nodeId)?.status.state !== "down";
    const state = isNodeUp ? attachment.state : "silent";
    const names = state === "serving" ? namesOn(attachment, networkId) : [];
    const kind = "attachment";
    const node = isNodeUp ? {} : ({ node: "down" } as const);
    const rank = lookupRankOn(view, networkId, all, undefined);
    const mac = macOf(addresses);
    endpoints.push({ taskId, nodeId, mac, addresses, names, state, kind, ...node, ...rank });
  }
  return endpoints;
}

function namesOn(
  { containerId, containerName, networks }: Attachment,
  networkId: NetworkId,
): readonly string[] {
  const aliases = networks.find((network) => network.networkId === networkId)?.aliases ?? [];
  const all = [containerName, containerId.slice(0, SHORT_ID_LENGTH), ...aliases];
  return [...new Set(all.filter((name) => name !== ""))];
}
