/**
 * Which root issues certificates, and which nodes still need one from it. While the root is being
 * rotated, the next one issues and the present one is trusted. The rotation ends when every node
 * has a certificate from the next root and trusts the present one, so no node is ever more than one
 * root behind.
 */
import type { TLSInfo } from "../../../../shared/docker-api/tls-info.js";
import type { Authority, Cluster } from "../../../../shared/model/cluster.js";
import type { Node } from "../../../../shared/model/node.js";

export function issuingRoot({ authority, rootRotation }: Cluster): Authority {
  return rootRotation ?? authority;
}

/** URLs of the external authorities that have the key of this root. */
export function externalUrls({ spec }: Pick<Cluster, "spec">, rootPem: string): readonly string[] {
  const authorities = spec.CAConfig?.ExternalCAs ?? [];
  return authorities
    .filter(({ CACert }) => CACert === rootPem)
    .map(({ URL = "" }) => URL)
    .filter((url) => url !== "");
}

/**
 * A node that has not described itself since it joined counts, too: its certificate may be older
 * than the rotation.
 * @param wanted the issuing root, and the trusted one
 */
export function nodesToRotate(nodes: readonly Node[], wanted: TLSInfo): readonly Node[] {
  return nodes.filter(({ description }) => {
    const { CertIssuerPublicKey, TrustRoot } = description?.TLSInfo ?? {};
    return CertIssuerPublicKey !== wanted.CertIssuerPublicKey || TrustRoot !== wanted.TrustRoot;
  });
}

/**
 * The next root as it is stored once it is the present root. Only the first of its cross-signed
 * certificates is kept, which hosts that trust the former root need.
 */
export function successor(next: Authority): Authority {
  const [crossSignedPem] = next.crossSignedPem?.match(/-----BEGIN[^]+?-----END [^\n]+\n/) ?? [];
  const { certificatePem, keyPem } = next;
  return { certificatePem, keyPem, ...(crossSignedPem !== undefined && { crossSignedPem }) };
}
