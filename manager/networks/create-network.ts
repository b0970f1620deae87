/** Stores a new network of the cluster. */
import type { NetworkCreateRequest } from "../../shared/docker-api/network.js";
import type { NetworkId } from "../../shared/model/ids.js";
import { isEncrypted } from "../../shared/model/network.js";
import type { Random } from "../../shared/ports/random.js";
import type { Transaction } from "../store/store-access.js";
import { planNetwork } from "./core/network-changes.js";
import { hostRanges } from "./host-ranges.js";
import { firstKeys } from "./keys/new-keys.js";

export function createNetwork(
  tx: Transaction,
  id: NetworkId,
  sent: NetworkCreateRequest,
  random: Random,
): void {
  const wasEncrypted = tx.view.networks().some(isEncrypted);
  tx.apply(planNetwork(tx.view, id, tx.atMs, sent, hostRanges(tx.view.nodes())));
  // The keys are in the same command, so that managers that cannot store keys refuse the network.
  if (!wasEncrypted && tx.view.networks().some(isEncrypted))
    tx.apply(firstKeys(tx.view, tx.atMs, random));
}
