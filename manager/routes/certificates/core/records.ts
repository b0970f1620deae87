/**
 * What the leader keeps about certificates. Each record is a secret, so it is replicated, encrypted and
 * in backups. The data of the secret has the keys. A label has the public facts, which decide everything.
 */
import { ROUTER_SECRET_PREFIX } from "../../../../shared/model/router.js";
import type { Secret } from "../../../../shared/model/secret.js";
import type { StoreView } from "../../../store/core/view.js";

export const FACTS_LABEL = `${ROUTER_SECRET_PREFIX}facts`;

/** `key` is unique within a kind. It is the host name, unless a comment says otherwise. */
export type Facts = { readonly key: string } &
  /** The root of the local authority, with its key. `key` is empty. */
  (
    | { readonly kind: "root" }
    /** A certificate of the local authority, with its key. `key` is random. */
    | { readonly kind: "local"; readonly hosts: readonly string[]; readonly notAfterMs: number }
    /** A certificate of an ACME directory, with its key. */
    | { readonly kind: "acme"; readonly directory: string; readonly notAfterMs: number }
    /** The data is the account's key. `key` is the directory. */
    | {
        readonly kind: "account";
        readonly url: string;
        readonly suffix: string;
        readonly email: string;
      }
    /** The recent orders, and why there is no account. `key` is the directory. */
    | {
        readonly kind: "directory";
        readonly ordersMs?: readonly number[];
        readonly failure?: Failure | undefined;
      }
    /** The data is the key to certify. Without `url`, the authority may or may not have the order. */
    | { readonly kind: "order"; readonly account: string; readonly url?: string }
    | {
        readonly kind: "name";
        readonly check?: FailedCheck | undefined;
        readonly failure?: Failure | undefined;
        /** The end of the certificate for which the event `expiring` was sent. */
        readonly expiringMs?: number | undefined;
      }
  );

export type Kind = Facts["kind"];
export type FactsOf<K extends Kind> = Extract<Facts, { readonly kind: K }>;
export type Stored<K extends Kind = Kind> = FactsOf<K> & { readonly secret: Secret };

/** The name does not lead to the routers. */
export interface FailedCheck {
  readonly problem: string;
  readonly sinceMs: number;
  /** Routers that are starting no longer explain it. */
  readonly isLasting: boolean;
}

/**
 * `unavailable` has spent nothing of the authority's limits. `invalid` is an order that has failed,
 * usually in its validation. `refused` is any other refusal.
 */
export type FailureKind = "unavailable" | "invalid" | "refused" | "rate-limited";

export interface Failure {
  readonly kind: FailureKind;
  readonly problem: string;
  readonly directory: string;
  /** A hash of the other settings that the attempt used. */
  readonly settings: string;
  /** The failures since the last certificate, without those of the kind `unavailable`. */
  readonly spent: number;
  /** The failures of the kind `unavailable` in a row. */
  readonly outages: number;
  readonly atMs: number;
  readonly retryAtMs: number;
}

const parsed = new WeakMap<Secret, Stored | undefined>();

/** @returns undefined for all other secrets */
export function recordOf(secret: Secret | undefined): Stored | undefined {
  const text = secret?.spec.Labels?.[FACTS_LABEL];
  if (text === undefined || !secret?.spec.Name?.startsWith(ROUTER_SECRET_PREFIX)) return undefined;
  if (!parsed.has(secret)) parsed.set(secret, parse(text, secret));
  return parsed.get(secret);
}

export function allRecords(view: StoreView): Stored[] {
  return view.secrets().flatMap((secret) => recordOf(secret) ?? []);
}

/** The newest certificate of the local authority for each name. */
export function localCertificates(records: readonly Stored[]): Map<string, Stored<"local">> {
  const oldestFirst = records
    .filter((record) => record.kind === "local")
    .sort((a, b) => a.secret.version - b.secret.version);
  return new Map(oldestFirst.flatMap((record) => record.hosts.map((host) => [host, record])));
}

/** Earlier releases did not reserve the names of these secrets. */
function parse(text: string, secret: Secret): Stored | undefined {
  try {
    return { ...(JSON.parse(text) as Facts), secret };
  } catch {
    return undefined;
  }
}
