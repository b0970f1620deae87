/** The records that the leader keeps about the certificates of routes. Their private parts are PEM. */
import { type Static, Type } from "@sinclair/typebox";

import { choice, Flag, struct, Text, TextList, Uint64 } from "../docker-api/schema.js";

const WallMs = Type.Number();

/** A check has found that the name does not lead to the routers. */
const FailedCheck = Type.Object({
  problem: Text,
  sinceMs: WallMs,
  /** The failure has lasted too long to be due to routers that are starting. */
  isLasting: Flag,
  /** A user has asked for another check, which has no result yet. */
  isRetried: Type.Optional(Flag),
});
export type FailedCheck = Static<typeof FailedCheck>;

const Failure = Type.Object({
  /**
   * `unavailable` has spent nothing of the authority's limits. `invalid` is an order that has failed,
   * usually in its validation. `refused` is any other refusal.
   */
  kind: choice("unavailable", "invalid", "refused", "rate-limited"),
  problem: Text,
  directory: Text,
  /** A hash of the other settings that the attempt used. */
  settings: Text,
  /** The failures since the last certificate, without those of the kind `unavailable`. */
  spent: Uint64,
  /** The failures of the kind `unavailable` in a row. */
  outages: Uint64,
  atMs: WallMs,
  retryAtMs: WallMs,
  /** The times of the last failures of the kind `invalid`, oldest first. */
  invalidMs: Type.Optional(Type.Array(WallMs)),
  /** Until then, the authority's limits forbid also a user's retry. */
  allowedMs: Type.Optional(WallMs),
  /** A user has asked for another attempt, which has no result yet. */
  isRetried: Type.Optional(Flag),
});
export type Failure = Static<typeof Failure>;
export type FailureKind = Failure["kind"];

/** The period in which the authority wants a certificate to be renewed (RFC 9773). */
const RenewalWindow = Type.Object({ startMs: WallMs, endMs: WallMs });
export type RenewalWindow = Static<typeof RenewalWindow>;

const RenewalInfo = Type.Object({ window: Type.Optional(RenewalWindow), askAtMs: WallMs });
export type RenewalInfo = Static<typeof RenewalInfo>;

export const CERTIFICATE_KINDS = {
  /** The root of the local authority, with its private key. The record's key is empty. */
  "local-root": struct({}),
  /** A certificate of the local authority, with its private key. The record's key is random. */
  "local-certificate": Type.Object({ hosts: TextList, notAfterMs: WallMs }),
  /**
   * A certificate of an ACME directory, with its private key. The record's key is the host name.
   */
  "acme-certificate": Type.Object({
    directory: Text,
    notAfterMs: WallMs,
    renewal: Type.Optional(RenewalInfo),
  }),
  /** An account, with its private key. The record's key is the directory. */
  "acme-account": Type.Object({ url: Text, suffix: Text, email: Text }),
  /** The recent orders, and why there is no account. The record's key is the directory. */
  "acme-directory": struct({ ordersMs: Type.Array(WallMs), failure: Failure }),
  /**
   * An order, with the key to certify. The record's key is the host name. While `url` is absent,
   * the authority may or may not have the order.
   */
  "acme-order": Type.Object({ account: Text, url: Type.Optional(Text) }),
  /** What is wrong with a certificate. The record's key is the host name. */
  "certificate-status": struct({
    check: FailedCheck,
    failure: Failure,
    /** The end of the certificate for which the event `expiring` was sent. */
    expiringMs: WallMs,
  }),
};
