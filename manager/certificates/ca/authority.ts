/**
 * The cluster's certificate authority: creates the root certificate and issues node certificates.
 * All keys are ECDSA P-256. A certificate contains the node id, the role and the cluster id; all
 * authorization is based on these.
 */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import type { webcrypto } from "node:crypto";

import * as x509 from "@peculiar/x509";

import {
  KEY_ALGORITHM,
  newKeys,
  privateKeyPem,
  SIGNING_ALGORITHM,
} from "../../../shared/certificate-request.js";
import { DAY_MS, HOUR_MS } from "../../../shared/core/time.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { Authority } from "../../../shared/model/cluster.js";
import type { ClusterId } from "../../../shared/model/ids.js";
import type { CertifiedNode } from "../../../shared/rpc/tls-identity.js";
import { authorityKeyIdentifier, openSigner, pemOf } from "./signer.js";

export { createCertificateRequest } from "../../../shared/certificate-request.js";

/** Certificates are backdated to tolerate clock skew between hosts. */
const BACKDATED_MS = HOUR_MS;
const ROOT_LIFE_MS = 3_650 * DAY_MS;
/** Docker's default. */
export const NODE_CERTIFICATE_LIFETIME_MS = 90 * DAY_MS;
/** A shorter lifetime leaves no time for renewal. */
export const MIN_CERTIFICATE_LIFETIME_MS = HOUR_MS;

const NODE_EXTENSIONS = [
  new x509.BasicConstraintsExtension(false, undefined, true),
  new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
  new x509.ExtendedKeyUsageExtension([
    x509.ExtendedKeyUsage.clientAuth,
    x509.ExtendedKeyUsage.serverAuth,
  ]),
];

/** Subject of an issued certificate: chosen by the cluster, never by the requester. */
export type CertificateSubject = Pick<CertifiedNode, "nodeId" | "role" | "clusterId">;

/**
 * @param nowWallMs wall clock
 * @param name default: one with the cluster's id
 */
export async function createAuthority(
  clusterId: ClusterId,
  nowWallMs: number,
  name: x509.Name = new x509.Name([{ O: [clusterId] }, { CN: ["skep-ca"] }]),
): Promise<Authority> {
  const keys = await newKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name,
    keys,
    signingAlgorithm: SIGNING_ALGORITHM,
    notBefore: new Date(nowWallMs - BACKDATED_MS),
    notAfter: new Date(nowWallMs + ROOT_LIFE_MS),
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign,
        true,
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { certificatePem: pemOf(certificate), keyPem: await privateKeyPem(keys.privateKey) };
}

/**
 * Issues a certificate for the key of the request.
 * @param authority with its key
 * @returns the node's certificate, followed by its issuer's.
 * @throws InvalidArgumentError the request is malformed, not signed by its own key, or its key is
 *   not on P-256.
 */
export async function issueCertificate(
  authority: Authority,
  csrPem: string,
  options: {
    readonly subject: CertificateSubject;
    readonly nowWallMs: number;
    readonly lifeMs: number;
  },
): Promise<string> {
  const { subject, nowWallMs, lifeMs } = options;
  const { certificate: root, signingAlgorithm, signingKey } = await openSigner(authority);
  const publicKey = await requestedKey(csrPem);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ O: [subject.clusterId] }, { OU: [subject.role] }, { CN: [subject.nodeId] }],
    issuer: root.subjectName,
    publicKey,
    signingKey,
    signingAlgorithm,
    notBefore: new Date(nowWallMs - BACKDATED_MS),
    notAfter: new Date(Math.min(nowWallMs + lifeMs, root.notAfter.getTime())),
    extensions: [
      ...NODE_EXTENSIONS,
      new x509.SubjectAlternativeNameExtension([{ type: "dns", value: subject.nodeId }]),
      await authorityKeyIdentifier(root),
    ],
  });
  return pemOf(certificate) + issuerChain(authority);
}

/** What a node sends after its own certificate. It begins with the issuer's. */
export function issuerChain({ certificatePem, crossSignedPem }: Authority): string {
  return crossSignedPem ?? certificatePem;
}

/** @throws InvalidArgumentError see `issueCertificate`. */
export async function requestedKey(csrPem: string): Promise<x509.PublicKey> {
  let request: x509.Pkcs10CertificateRequest;
  try {
    request = new x509.Pkcs10CertificateRequest(csrPem);
  } catch (cause) {
    throw new InvalidArgumentError("the certificate request is malformed", { cause });
  }
  const algorithm = request.publicKey.algorithm as unknown as Partial<webcrypto.EcKeyAlgorithm>;
  if (algorithm.name !== KEY_ALGORITHM.name || algorithm.namedCurve !== KEY_ALGORITHM.namedCurve) {
    throw new InvalidArgumentError(
      `the certificate request must be for an ECDSA key on P-256, not ${algorithm.name ?? "?"} ${algorithm.namedCurve ?? ""}`.trim(),
    );
  }
  if (!(await request.verify().catch(() => false))) {
    throw new InvalidArgumentError("the certificate request is not signed by its own key");
  }
  return request.publicKey;
}
