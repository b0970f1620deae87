/**
 * Which root a host or the cluster trusts, and which one issues its certificates, as Docker's API
 * shows it: subject and public key are DER in base64.
 */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import { X509Certificate } from "@peculiar/x509";

import type { TLSInfo } from "../../../shared/docker-api/tls-info.js";
import type { Cluster } from "../../../shared/model/cluster.js";
import { issuingRoot } from "./core/root-rotation.js";

/** Cached, because every list of nodes needs it; a rotation changes the PEM. */
let cached: { readonly issuerPem: string; readonly info: TLSInfo } | undefined;

/** During a rotation the present root is trusted, and the next one issues the certificates. */
export function clusterTlsInfo(cluster: Cluster): TLSInfo {
  return tlsInfo(cluster.authority.certificatePem, issuingRoot(cluster).certificatePem);
}

/** @param issuerPem certificate of the issuer, also one that is signed by another root */
export function tlsInfo(rootPem: string, issuerPem: string): TLSInfo {
  if (cached?.issuerPem === issuerPem && cached.info.TrustRoot === rootPem) return cached.info;
  const issuer = new X509Certificate(issuerPem);
  const info: TLSInfo = {
    TrustRoot: rootPem,
    CertIssuerSubject: Buffer.from(issuer.subjectName.toArrayBuffer()).toString("base64"),
    CertIssuerPublicKey: Buffer.from(issuer.publicKey.rawData).toString("base64"),
  };
  cached = { issuerPem, info };
  return info;
}
