/** The client on whose behalf a manager acts, and the check of its role. */
import type { ClientRole } from "../../../../shared/docker-api/client-certificate.js";
import { PermissionDeniedError } from "../../../../shared/errors/cluster-error.js";
import { includesRole } from "../../../../shared/model/client-certificate.js";

export interface ApiClient {
  /** The name of the client's certificate, or `local` for users of the unix socket. */
  readonly name: string;
  readonly role: ClientRole;
  /** The client's IP address, or the name of the host whose socket it used. */
  readonly address: string;
}

/** @throws PermissionDeniedError */
export function requireRole(client: ApiClient, needed: ClientRole, what: string): void {
  if (includesRole(client.role, needed)) return;
  throw new PermissionDeniedError(
    `${what} needs the role ${needed}: the certificate of ${client.name} has the role ${client.role}`,
  );
}
