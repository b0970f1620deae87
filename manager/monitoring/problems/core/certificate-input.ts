/** What the rules know of certificates beyond the state, because pure code cannot parse them. */
import type { Route } from "../../../../shared/model/route.js";
import type { NameState } from "../../../features/routes/certificates/core/attempts.js";

export interface CertificateInput {
  readonly certificates: {
    readonly rootNotAfterMs?: number;
    /** Each host name has one entry. They are sorted by host name. */
    readonly routes: readonly RouteCertificate[];
  };
}

export interface RouteCertificate {
  readonly route: Route;
  readonly served?: { readonly notBeforeMs: number; readonly notAfterMs: number };
  /** What is wrong with the certificate, as `skep route ls` shows it. */
  readonly problem?: string;
  /** Present if the certificate is ordered from an ACME directory. */
  readonly acme?: NameState;
}

/** Returns "expires on DAY" or "expired on DAY". */
export function describeExpiry(notAfterMs: number, nowMs: number): string {
  const day = new Date(notAfterMs).toISOString().replace(/T.*/, "");
  return `${nowMs < notAfterMs ? "expires" : "expired"} on ${day}`;
}
