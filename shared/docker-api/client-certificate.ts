/** Certificates of clients that use the API over TCP. All of it is an extension of Skep. */
import type { Static } from "@sinclair/typebox";

import { choice, Nanoseconds, struct, Text } from "./schema.js";

export type ClientRole = "viewer" | "operator" | "admin";

/** The body of `POST /skep/v1/client-certs`. */
export const ClientCertificateRequest = struct({
  Name: Text,
  Role: choice("viewer", "operator", "admin"),
  /** PEM of a certificate request for a key on P-256. */
  CSR: Text,
  /** The default is a year. */
  Expiry: Nanoseconds,
});
export type ClientCertificateRequest = Static<typeof ClientCertificateRequest>;

export interface IssuedClientCertificate {
  readonly ID: string;
  /** PEM of the certificate, followed by its issuer's. */
  readonly Certificate: string;
  /** PEM of the roots by which a client verifies managers. */
  readonly CA: string;
}

/** An entry of `GET /skep/v1/client-certs`. */
export interface ShownClientCertificate {
  readonly ID: string;
  readonly Name: string;
  readonly Role: ClientRole;
  readonly CreatedAt: string;
  readonly ExpiresAt: string;
  /** Absent unless it was revoked. */
  readonly RevokedAt?: string;
}

export interface ClientCertificateRoutes {
  "GET /skep/v1/client-certs": { response: readonly ShownClientCertificate[] };
  "POST /skep/v1/client-certs": {
    body: ClientCertificateRequest;
    response: IssuedClientCertificate;
  };
  "DELETE /skep/v1/client-certs/:id": { response: { Revoked: readonly string[] } };
}
