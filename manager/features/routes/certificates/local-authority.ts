/**
 * The authority for names that no public one certifies. Its root is not the cluster's: a browser that
 * trusts it must not trust hosts, and a host must not accept what it issues.
 */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import * as x509 from "@peculiar/x509";

import { newKeys, privateKeyPem } from "../../../../shared/certificate-request.js";
import { DAY_MS, HOUR_MS } from "../../../../shared/core/time.js";
import type { ClusterId } from "../../../../shared/model/ids.js";
import { createAuthority } from "../../../certificates/ca/authority.js";
import { authorityKeyIdentifier, openSigner, pemOf } from "../../../certificates/ca/signer.js";
import type { KeyPair } from "./key-pair.js";

/** Apple accepts up to 825 days from a private root. */
const LIFE_MS = 90 * DAY_MS;
/** The clocks of clients may be behind. */
const BACKDATED_MS = HOUR_MS;

/** @returns the certificate and the key as PEM */
export async function createLocalRoot(clusterId: ClusterId, wallMs: number): Promise<string> {
  // Browsers tell the roots of several clusters apart by their names.
  const name = new x509.Name([{ CN: [`Skep local authority ${clusterId.slice(0, 8)}`] }]);
  const { certificatePem, keyPem } = await createAuthority(clusterId, wallMs, name);
  return certificatePem + keyPem;
}

/** @returns `pem` has the certificate and its key */
export async function issueLocally(
  root: KeyPair,
  hosts: readonly string[],
  wallMs: number,
): Promise<{ pem: string; notAfterMs: number }> {
  const { certificate: issuer, ...signing } = await openSigner({
    certificatePem: root.chainPem,
    keyPem: root.keyPem,
  });
  const keys = await newKeys();
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ O: ["Skep"] }],
    issuer: issuer.subjectName,
    publicKey: keys.publicKey,
    ...signing,
    notBefore: new Date(wallMs - BACKDATED_MS),
    notAfter: new Date(wallMs + LIFE_MS),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
      new x509.SubjectAlternativeNameExtension(hosts.map((value) => ({ type: "dns", value }))),
      await authorityKeyIdentifier(issuer),
    ],
  });
  const pem = pemOf(certificate) + (await privateKeyPem(keys.privateKey));
  return { pem, notAfterMs: certificate.notAfter.getTime() };
}
