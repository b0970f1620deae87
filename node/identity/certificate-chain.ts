/** A certificate with its chain, in one PEM text: the node's own first, then its issuer's. */
import { X509Certificate } from "node:crypto";

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** The certificate of the issuer, perhaps signed by another root; undefined if it is missing. */
export function issuerOf(chainPem: string): string | undefined {
  return chainPem.match(CERTIFICATE)?.[1];
}

/** Whether a host that only trusts `rootPem` accepts the first certificate of the chain. */
export function leadsTo(chainPem: string, rootPem: string): boolean {
  const root = new X509Certificate(rootPem);
  const chain = (chainPem.match(CERTIFICATE) ?? []).map((pem) => new X509Certificate(pem));
  for (const [i, certificate] of chain.entries()) {
    if (hasIssued(root, certificate)) return true;
    const next = chain[i + 1];
    if (next === undefined || !hasIssued(next, certificate)) return false;
  }
  return false;
}

function hasIssued(issuer: X509Certificate, certificate: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}
