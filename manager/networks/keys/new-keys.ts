/** New keys for encrypted networks. Nothing prints their secrets. */
import { randomBytes } from "../../../shared/encryption/encryption-key.js";
import { needsIpsec } from "../../../shared/model/encryption-switch.js";
import { type NetworkKey, replaceKeys, rotateKeys } from "../../../shared/model/network-key.js";
import type { Random } from "../../../shared/ports/random.js";
import type { Change } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";

const SECRET_BYTES = 32;

/**
 * Applies the change of a network, with new keys if it is the first to need any. The keys of
 * earlier networks are not used again: keys are replaced only while a network is encrypted, and
 * hosts that have left may know them.
 * @param random must be cryptographically secure
 */
export function applyWithKeys(tx: Transaction, change: Change, random: Random): void {
  const hadKeys = tx.view.networks().some(needsIpsec);
  tx.apply(change);
  if (hadKeys || !tx.view.networks().some(needsIpsec)) return;
  // The keys are in the same command, so that managers that cannot store keys refuse the network.
  const networkKeys = replaceKeys(presentKeys(tx.view), tx.atMs, () => newSecret(random));
  tx.apply({ kind: "update-cluster", networkKeys });
}

/** @param random must be cryptographically secure */
export function nextKey(view: StoreView, atMs: number, random: Random): Change {
  const networkKeys = rotateKeys(presentKeys(view), atMs, () => newSecret(random));
  return { kind: "update-cluster", networkKeys };
}

function presentKeys(view: StoreView): readonly NetworkKey[] {
  return view.cluster()?.networkKeys ?? [];
}

function newSecret(random: Random): string {
  return Buffer.from(randomBytes(random, SECRET_BYTES)).toString("base64");
}
