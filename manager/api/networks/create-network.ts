/** Stores a new network of the cluster. */
import type { NetworkCreateRequest } from "../../../shared/docker-api/network.js";
import type { NetworkId } from "../../../shared/model/ids.js";
import type { Random } from "../../../shared/ports/random.js";
import { hostRanges } from "../../networks/host-ranges.js";
import { applyWithKeys } from "../../networks/keys/new-keys.js";
import type { Transaction } from "../../store/store-access.js";
import { planNetwork } from "./core/network-changes.js";

export function createNetwork(
  tx: Transaction,
  id: NetworkId,
  sent: NetworkCreateRequest,
  random: Random,
): void {
  const change = planNetwork(tx.view, id, tx.atMs, sent, hostRanges(tx.view.nodes()));
  applyWithKeys(tx, change, random);
}
