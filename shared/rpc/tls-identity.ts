/**
 * The TLS identity of a host: its certificate, its key and the root it trusts. Certificates are
 * renewed while connections are open, so users keep the `IdentitySource` and read the current
 * identity from it.
 */
import { X509Certificate } from "node:crypto";

import { UnauthenticatedError } from "../errors/cluster-error.js";
import type { ClusterId, NodeId } from "../model/ids.js";
import { NODE_ROLES, type NodeRole } from "../model/node.js";

export interface TlsIdentity {
  /** The node's certificate, followed by its chain to the root. */
  readonly certificatePem: string;
  readonly keyPem: string;
  readonly rootPem: string;
}

export interface IdentitySource {
  readonly current: TlsIdentity;
  /** Calls `listener` after every renewal. @returns a function to unsubscribe */
  onRenewed(listener: () => void): () => void;
}

/** The identity in a node certificate. */
export interface CertifiedNode {
  readonly nodeId: NodeId;
  readonly role: NodeRole;
  readonly clusterId: ClusterId;
  /** The times of validity are on the wall clock. */
  readonly validFromMs: number;
  readonly validUntilMs: number;
}

/** The fields common to the certificates of Node's TLS module and to `X509Certificate`. */
interface CertificateFields {
  readonly commonName: string | undefined;
  readonly organizationalUnit: string | undefined;
  readonly organization: string | undefined;
  readonly validFrom: string;
  readonly validTo: string;
}

/** An identity that never changes, for tests and tools. */
export function fixedIdentity(current: TlsIdentity): IdentitySource {
  return { current, onRenewed: () => () => undefined };
}

/**
 * Reads a node certificate: the common name is the node id, the organizational unit its role, the
 * organization its cluster.
 * @throws UnauthenticatedError it is not a node certificate
 */
export function readNodeCertificate(pem: string): CertifiedNode {
  return certifiedNode(fieldsOf(new X509Certificate(pem)));
}

/** @throws UnauthenticatedError it is not a node certificate */
export function certifiedNode(fields: CertificateFields): CertifiedNode {
  const role = NODE_ROLES.find((known) => known === fields.organizationalUnit);
  if (fields.commonName === undefined || fields.organization === undefined || role === undefined) {
    throw new UnauthenticatedError(
      `not a node certificate (CN ${fields.commonName ?? "-"}, OU ${fields.organizationalUnit ?? "-"}, O ${fields.organization ?? "-"})`,
    );
  }
  return {
    nodeId: fields.commonName as NodeId,
    role,
    clusterId: fields.organization as ClusterId,
    validFromMs: Date.parse(fields.validFrom),
    validUntilMs: Date.parse(fields.validTo),
  };
}

/**
 * Parses OpenSSL's subject, one attribute per line (`CN=…`, `OU=…`, `O=…`). An attribute that
 * occurs twice is ignored.
 */
function fieldsOf(certificate: X509Certificate): CertificateFields {
  const values = new Map<string, string | undefined>();
  for (const line of certificate.subject.split("\n")) {
    const [key = "", value] = line.split("=", 2);
    values.set(key, values.has(key) ? undefined : value);
  }
  return {
    commonName: values.get("CN"),
    organizationalUnit: values.get("OU"),
    organization: values.get("O"),
    validFrom: certificate.validFrom,
    validTo: certificate.validTo,
  };
}
