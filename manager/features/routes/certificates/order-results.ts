/** Stores how an order has ended, whichever challenge it used. */
import type { Clock } from "../../../../shared/ports/clock.js";
import type { Logger } from "../../../../shared/ports/logger.js";
import { findRecord } from "../../../store/records/core/read-records.js";
import { createRecord, removeRecord } from "../../../store/records/write-records.js";
import type { StoreAccess, Transaction } from "../../../store/store-access.js";
import type { AcmeFailure } from "./acme-program.js";
import { type NameState, nextFailure, recentOrders } from "./core/attempts.js";
import { covers, type KeyPair, readKeyPair } from "./key-pair.js";
import { noteStatus } from "./note-status.js";

export interface OrderOptions {
  readonly store: Pick<StoreAccess, "committed" | "update" | "watch">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The path of the built `acme-main.ts`. */
  readonly acmeProgram: string;
}

/** A name, with the settings that its order began with. */
interface OrderedName extends Pick<NameState, "directory" | "settings"> {
  readonly host: string;
}

/** @param pem the issued chain, and the order's key */
export function checkIssued(
  { directory, host }: OrderedName,
  pem: string,
  nowMs: number,
): KeyPair | AcmeFailure {
  const pair = readKeyPair(pem);
  if (typeof pair !== "string" && covers(pair, host) && pair.notAfterMs > nowMs) return pair;
  const what = typeof pair === "string" ? pair : "is expired, or for another name";
  return { kind: "invalid", lost: "order", problem: `what ${directory} has issued ${what}` };
}

export function storeCertificate(
  tx: Transaction,
  { directory, host }: OrderedName,
  { chainPem, keyPem, notAfterMs }: KeyPair,
): void {
  const facts = { directory, notAfterMs };
  createRecord(tx, { kind: "acme-certificate", key: host, facts, privateText: chainPem + keyPem });
  removeRecord(tx, "acme-order", host);
  removeRecord(tx, "certificate-status", host);
}

/** @param accountUid undefined if the registration has failed, for which all names wait */
export function storeFailure(
  tx: Transaction,
  ordered: OrderedName,
  accountUid: string | undefined,
  failed: AcmeFailure,
): void {
  const { directory, host } = ordered;
  if (failed.lost === "order") removeRecord(tx, "acme-order", host);
  // Another name may have replaced the account already.
  const account = findRecord(tx.view, "acme-account", directory);
  if (failed.lost === "account" && account?.uid === accountUid)
    removeRecord(tx, "acme-account", directory);
  const kind = accountUid === undefined ? "acme-directory" : "certificate-status";
  const key = accountUid === undefined ? directory : host;
  const before = findRecord(tx.view, kind, key)?.facts.failure;
  noteStatus(tx, kind, key, { failure: nextFailure(before, failed, ordered, tx.atMs) });
}

export function countOrder(tx: Transaction, directory: string): void {
  const earlier = recentOrders(findRecord(tx.view, "acme-directory", directory), tx.atMs);
  noteStatus(tx, "acme-directory", directory, { ordersMs: [...earlier, tx.atMs] });
}
