/** Adds, revokes and shows the client certificates that the cluster's state lists. */
import type { ShownClientCertificate } from "../../../../shared/docker-api/client-certificate.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
  NotFoundError,
} from "../../../../shared/errors/cluster-error.js";
import type { ClientCertificate } from "../../../../shared/model/client-certificate.js";
import { formatTime } from "../../../../shared/model/format-time.js";

type Certificates = readonly ClientCertificate[];

/** The list is short because it is a part of the cluster object, which every change of the swarm replaces. */
const LISTED_MAX = 500;
/** A prefix of an id needs at least this many characters, which is as many as lists show. */
const ID_PREFIX_MIN = 12;

/** The name that the audit log has for users of the unix socket. */
const RESERVED_NAME = "local";
const NAME = /^[a-z0-9][a-z0-9_.@-]{0,63}$/i;

/** @throws InvalidArgumentError */
export function checkClientName(name: string): void {
  if (NAME.test(name) && name !== RESERVED_NAME) return;
  throw new InvalidArgumentError(
    `invalid name ${JSON.stringify(name)}: a client has 1 to 64 letters, digits or _ . @ -, begins with a letter or digit, and is not "${RESERVED_NAME}"`,
  );
}

/**
 * Adds a certificate, and drops the expired certificates.
 * @throws FailedPreconditionError if the list is full
 */
export function addCertificate(
  present: Certificates,
  added: ClientCertificate,
  nowWallMs: number,
): Certificates {
  const kept = present.filter(({ expiresAtMs }) => nowWallMs < expiresAtMs);
  if (kept.length < LISTED_MAX) return [...kept, added];
  throw new FailedPreconditionError(
    `the cluster lists ${kept.length} client certificates, and no more until some of them expire`,
  );
}

/**
 * Revokes all certificates of a name, or one certificate by its id. Revoking an expired certificate ends its problem.
 * @throws NotFoundError if every matching certificate is revoked already
 */
export function revokeCertificates(
  present: Certificates,
  reference: string,
  nowWallMs: number,
): { readonly certificates: Certificates; readonly revoked: Certificates } {
  const unrevoked = present.filter(({ revokedAtMs }) => revokedAtMs === undefined);
  let revoked = unrevoked.filter(({ name }) => name === reference);
  if (revoked.length === 0 && reference.length >= ID_PREFIX_MIN)
    revoked = unrevoked.filter(({ id }) => id.startsWith(reference));
  if (revoked.length === 0) throw new NotFoundError("client certificate", reference);
  const certificates = present.map((certificate) =>
    revoked.includes(certificate) ? { ...certificate, revokedAtMs: nowWallMs } : certificate,
  );
  return { certificates, revoked };
}

export function showCertificate(certificate: ClientCertificate): ShownClientCertificate {
  const { id, name, role, createdAtMs, expiresAtMs, revokedAtMs } = certificate;
  return {
    ID: id,
    Name: name,
    Role: role,
    CreatedAt: formatTime(createdAtMs),
    ExpiresAt: formatTime(expiresAtMs),
    ...(revokedAtMs !== undefined && { RevokedAt: formatTime(revokedAtMs) }),
  };
}
