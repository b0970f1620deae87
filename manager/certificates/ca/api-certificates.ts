/**
 * Certificates of the API over TCP: of its clients, and of the managers that serve it. None of them
 * is a node certificate, so that other hosts refuse them.
 */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";

import * as x509 from "@peculiar/x509";

import { HOUR_MS } from "../../../shared/core/time.js";
import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { Cluster } from "../../../shared/model/cluster.js";
import { issuerChain, requestedKey } from "./authority.js";
import { issuingRoot } from "./core/root-rotation.js";
import { authorityKeyIdentifier, openSigner, pemOf } from "./signer.js";

/** Certificates are backdated to tolerate clock skew between hosts. */
const BACKDATED_MS = HOUR_MS;

/** When a certificate is issued, and for how long. */
interface Validity {
  readonly nowWallMs: number;
  readonly lifeMs: number;
}

export interface ClientSubject extends Validity {
  readonly name: string;
  readonly role: ClientRole;
}

export interface IssuedCertificate {
  /** SHA-256 in hexadecimal digits. */
  readonly id: string;
  /** The certificate, followed by its issuer's. */
  readonly certificatePem: string;
  readonly expiresAtMs: number;
}

/** @throws InvalidArgumentError the request is malformed; FailedPreconditionError */
export async function issueClientCertificate(
  cluster: Cluster,
  csrPem: string,
  { name, role, ...validity }: ClientSubject,
): Promise<IssuedCertificate> {
  const subject = [{ O: [cluster.id] }, { OU: [`client-${role}`] }, { CN: [name] }];
  const usage = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]);
  return await issue(cluster, csrPem, { subject, extensions: [usage], ...validity });
}

/**
 * The certificate that a manager presents to clients of the API.
 * @param names addresses and host names that clients use
 */
export async function issueApiCertificate(
  cluster: Cluster,
  csrPem: string,
  { names, ...validity }: { readonly names: readonly string[] } & Validity,
): Promise<IssuedCertificate> {
  const subject = [{ O: [cluster.id] }, { CN: ["skep-api"] }];
  const alternatives = names.map((value) => ({
    type: isIP(value) === 0 ? ("dns" as const) : ("ip" as const),
    value,
  }));
  const extensions = [
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
    new x509.SubjectAlternativeNameExtension(alternatives),
  ];
  return await issue(cluster, csrPem, { subject, extensions, ...validity });
}

async function issue(
  cluster: Cluster,
  csrPem: string,
  options: {
    readonly subject: x509.JsonName;
    readonly extensions: readonly x509.Extension[];
  } & Validity,
): Promise<IssuedCertificate> {
  const authority = issuingRoot(cluster);
  if (authority.keyPem === "")
    throw new FailedPreconditionError(
      "certificates for the API need a root whose key the cluster has: this one's is with an external certificate authority",
    );
  const { subject, extensions, nowWallMs, lifeMs } = options;
  const publicKey = await requestedKey(csrPem);
  const { certificate: root, signingAlgorithm, signingKey } = await openSigner(authority);
  const expiresAtMs = Math.min(nowWallMs + lifeMs, root.notAfter.getTime());
  const certificate = await x509.X509CertificateGenerator.create({
    subject,
    issuer: root.subjectName,
    publicKey,
    signingKey,
    signingAlgorithm,
    notBefore: new Date(nowWallMs - BACKDATED_MS),
    notAfter: new Date(expiresAtMs),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      ...extensions,
      await authorityKeyIdentifier(root),
    ],
  });
  const pem = pemOf(certificate);
  return { id: fingerprintOf(pem), certificatePem: pem + issuerChain(authority), expiresAtMs };
}

/** Computes the fingerprint that `ClientCertificate.id` has. */
function fingerprintOf(pem: string): string {
  return new X509Certificate(pem).fingerprint256.replaceAll(":", "").toLowerCase();
}
