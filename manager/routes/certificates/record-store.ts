/** Finds and writes the secrets that hold the records of certificates. */
import { createHash } from "node:crypto";

import { newId, type SecretId } from "../../../shared/model/ids.js";
import { ROUTER_SECRET_PREFIX } from "../../../shared/model/router.js";
import type { Secret } from "../../../shared/model/secret.js";
import type { Random } from "../../../shared/ports/random.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";
import { type Facts, FACTS_LABEL, type Kind, recordOf, type Stored } from "./core/records.js";

/** The data of a secret is never empty. */
const NO_KEY = "-";

export function findRecord<K extends Kind>(
  view: StoreView,
  kind: K,
  key: string,
): Stored<K> | undefined {
  return recordOf(view.secretByName(secretName(kind, key))) as Stored<K> | undefined;
}

/** Writes nothing if the record is the same. @param pem left out: the record keeps its data */
export function putRecord(tx: Transaction, random: Random, facts: Facts, pem?: string): void {
  const Name = secretName(facts.kind, facts.key);
  // Callers derive new facts from a stored record, whose secret must not get into a label.
  const text = JSON.stringify({ ...facts, secret: undefined });
  const spec = { Name, Labels: { [FACTS_LABEL]: text } };
  const before = tx.view.secretByName(Name);
  if (before !== undefined && pem === undefined) {
    if (before.spec.Labels?.[FACTS_LABEL] !== text)
      tx.apply({ kind: "update-secret", secretId: before.id, spec });
    return;
  }
  if (before !== undefined) tx.apply({ kind: "remove-secret", secretId: before.id });
  const data = Buffer.from(pem ?? NO_KEY).toString("base64");
  const times = { version: 0, createdAtMs: tx.atMs, updatedAtMs: tx.atMs };
  tx.apply({
    kind: "create-secret",
    secret: { id: newId<SecretId>(random), ...times, spec, data },
  });
}

export function removeRecord(tx: Transaction, kind: Kind, key: string): void {
  const secret = tx.view.secretByName(secretName(kind, key));
  if (secret !== undefined) tx.apply({ kind: "remove-secret", secretId: secret.id });
}

export function textOf({ data }: Secret): string {
  return Buffer.from(data, "base64").toString();
}

/** A name has at most 64 characters. The hash is a secure one, because users choose host names. */
function secretName(kind: Kind, key: string): string {
  const hash = createHash("sha256").update(key).digest("hex").slice(0, 32);
  return `${ROUTER_SECRET_PREFIX}${kind}.${hash}`;
}
