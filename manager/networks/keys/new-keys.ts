/** New keys for encrypted networks. Nothing prints their secrets. */
import { randomBytes } from "../../../shared/encryption/encryption-key.js";
import { type NetworkKey, replaceKeys, rotateKeys } from "../../../shared/model/network-key.js";
import type { Random } from "../../../shared/ports/random.js";
import type { Change } from "../../store/core/change.js";
import type { StoreView } from "../../store/core/view.js";

const SECRET_BYTES = 32;

/**
 * Keys for the first encrypted network. The keys of earlier networks are not used again: keys are
 * replaced only while a network is encrypted, and hosts that have left may know them.
 * @param random must be cryptographically secure
 */
export function firstKeys(view: StoreView, atMs: number, random: Random): Change {
  const networkKeys = replaceKeys(presentKeys(view), atMs, () => newSecret(random));
  return { kind: "update-cluster", networkKeys };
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
