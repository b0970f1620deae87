/**
 * Certifies the next root by the present one. Nodes send this certificate with their own, so that
 * hosts that only trust the present root accept what the next one has issued.
 */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import * as x509 from "@peculiar/x509";

import { HOUR_MS } from "../../../shared/core/time.js";
import { FailedPreconditionError } from "../../../shared/errors/cluster-error.js";
import type { Authority } from "../../../shared/model/cluster.js";
import { authorityKeyIdentifier, openSigner, pemOf } from "./signer.js";

/**
 * @param present with its key
 * @param nextPem certificate of the next root
 * @returns PEM
 * @throws FailedPreconditionError the present root permits no other name.
 */
export async function crossSign(
  present: Authority,
  nextPem: string,
  nowWallMs: number,
): Promise<string> {
  const next = new x509.X509Certificate(nextPem);
  const { certificate: root, signingAlgorithm, signingKey } = await openSigner(present);
  checkPermitted(root, next);
  const constraints = next.getExtension(x509.BasicConstraintsExtension);
  const subjectKey = next.getExtension(x509.SubjectKeyIdentifierExtension);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: next.subjectName,
    issuer: root.subjectName,
    publicKey: next.publicKey,
    signingKey,
    signingAlgorithm,
    notBefore: new Date(nowWallMs - HOUR_MS),
    notAfter: new Date(Math.min(next.notAfter.getTime(), root.notAfter.getTime())),
    extensions: [
      new x509.BasicConstraintsExtension(true, constraints?.pathLength, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign,
        true,
      ),
      subjectKey ?? (await x509.SubjectKeyIdentifierExtension.create(next.publicKey)),
      await authorityKeyIdentifier(root),
    ],
  });
  return pemOf(certificate);
}

/** The name that a generated root must have to follow the present one; undefined: any. */
export function requiredName(presentPem: string): x509.Name | undefined {
  const root = new x509.X509Certificate(presentPem);
  return permitsIntermediates(root) ? undefined : root.subjectName;
}

/**
 * A certificate whose subject is its issuer does not count as an intermediate one (RFC 5280 section
 * 4.2.1.9).
 * @throws FailedPreconditionError
 */
function checkPermitted(root: x509.X509Certificate, next: x509.X509Certificate): void {
  if (permitsIntermediates(root) || root.subject === next.subject) return;
  throw new FailedPreconditionError(
    `the present root certificate permits no intermediate certificates (pathlen:0), so a root with another name cannot follow it; rotate to a generated root first: "swarm ca --rotate" without a certificate`,
  );
}

function permitsIntermediates(root: x509.X509Certificate): boolean {
  return root.getExtension(x509.BasicConstraintsExtension)?.pathLength !== 0;
}
