/** Delays the removal of a network whose containers were just removed. */
import type { Attachment } from "../../../shared/model/attachment.js";
import type { NetworkId } from "../../../shared/model/ids.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { StoreView } from "../../store/core/view.js";
import type { StoreReader, StoreWatcher } from "../../store/store-access.js";
import { waitForState } from "../../store/wait-for-state.js";

/** A reachable host has reported the removal by then, also a busy one. */
const DETACH_TIMEOUT_MS = 3_000;

/**
 * Resolves once no container is attached to the network, or after a timeout. Hosts report removed
 * containers only after an event of their engine, while users often remove a network right after
 * its containers.
 * @param reference its name or id; it may not exist
 */
export function waitUntilDetached(
  store: StoreReader & StoreWatcher,
  reference: string,
  clock: Clock,
): Promise<void> {
  const { committed } = store;
  const network = committed.networkByName(reference) ?? committed.network(reference as NetworkId);
  const isAttached = ({ networks }: Attachment): boolean =>
    networks.some(({ networkId }) => networkId === network?.id);
  const isDetached = (view: StoreView): boolean => !view.attachments().some(isAttached);
  return waitForState(store, isDetached, {
    type: "attachment",
    clock,
    timeoutMs: DETACH_TIMEOUT_MS,
  });
}
