/** Orders the certificates of a chain, and finds out whether intermediates are missing. */
import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";

/**
 * The id of the extension that public authorities add for Certificate Transparency (RFC 6962, 3.3).
 */
const TRANSPARENCY_OID = Buffer.from("060a2b06010401d679020402", "hex");

export interface Chain {
  /** Each certificate once: the leaf, its issuers in order, and then the others. */
  readonly certificates: readonly X509Certificate[];
  /** The name of an issuer that clients need, and that is not among them. */
  readonly missingIssuer: string | undefined;
}

let publicRoots: readonly X509Certificate[] | undefined;

export function chainOf(leaf: X509Certificate, given: readonly X509Certificate[]): Chain {
  const others = new Map(given.map((certificate) => [certificate.fingerprint256, certificate]));
  const path: X509Certificate[] = [];
  let next: X509Certificate | undefined = leaf;
  while (next !== undefined) {
    path.push(next);
    others.delete(next.fingerprint256);
    next = findIssuer(next, [...others.values()]);
  }
  const rest = [...others.values()];
  return {
    certificates: [...path, ...rest],
    missingIssuer: isComplete(leaf, path, rest) ? undefined : issuerName(path.at(-1) ?? leaf),
  };
}

export function issuerName(certificate: X509Certificate): string {
  // Node has no text for an empty name.
  const issuer = (certificate.issuer as string | undefined) ?? "";
  return (issuer.match(/(?<=^(?:O|CN)=).*/gm) ?? []).join(" ");
}

/** Chains usually leave out their root, and the root of a private authority is not known here. */
function isComplete(
  leaf: X509Certificate,
  path: readonly X509Certificate[],
  rest: readonly X509Certificate[],
): boolean {
  if (path.some(isSelfSigned)) return true;
  // Without the extension, the leaf is from a private authority.
  if (!leaf.raw.includes(TRANSPARENCY_OID)) return path.length > 1 && !rest.some(({ ca }) => ca);
  const roots = (publicRoots ??= rootCertificates.map((pem) => new X509Certificate(pem)));
  return path.some((certificate) => findIssuer(certificate, roots) !== undefined);
}

function isSelfSigned(certificate: X509Certificate): boolean {
  return certificate.issuer === certificate.subject && certificate.verify(certificate.publicKey);
}

function findIssuer(
  certificate: X509Certificate,
  candidates: readonly X509Certificate[],
): X509Certificate | undefined {
  return candidates.find(
    (issuer) => certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey),
  );
}
