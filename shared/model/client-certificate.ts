/**
 * Certificates of clients that use the API over TCP. The state decides whether one counts and which
 * role it has, not the certificate: one that is not listed, or was revoked, opens nothing.
 */
import type { ClientRole } from "../docker-api/client-certificate.js";

/** Each role may do what the ones before it may. */
export const CLIENT_ROLES = ["viewer", "operator", "admin"] as const satisfies ClientRole[];

export interface ClientCertificate {
  /** SHA-256 of the certificate, in hexadecimal digits. */
  readonly id: string;
  /** The name of the user or program; several certificates may have the same. */
  readonly name: string;
  readonly role: ClientRole;
  /** Wall clock (ms), as are the other times. */
  readonly createdAtMs: number;
  readonly expiresAtMs: number;
  /** Listed until it expires. */
  readonly revokedAtMs?: number;
}

export function includesRole(role: ClientRole, needed: ClientRole): boolean {
  return CLIENT_ROLES.indexOf(role) >= CLIENT_ROLES.indexOf(needed);
}

export function isAccepted(certificate: ClientCertificate, nowWallMs: number): boolean {
  return certificate.revokedAtMs === undefined && nowWallMs < certificate.expiresAtMs;
}
