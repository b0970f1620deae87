/** Creates keys, and the requests to certify them. */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import { webcrypto } from "node:crypto";

import * as x509 from "@peculiar/x509";

export const KEY_ALGORITHM = { name: "ECDSA", namedCurve: "P-256" } as const;
export const SIGNING_ALGORITHM = { ...KEY_ALGORITHM, hash: "SHA-256" } as const;

const COMMON_NAME_LENGTH_MAX = 64;

export interface KeyAndCsr {
  readonly keyPem: string;
  readonly csrPem: string;
}

/** Creates a key, which never leaves this host, and the request to certify it. */
export function createCertificateRequest(): Promise<KeyAndCsr> {
  return createRequest({ name: [{ CN: ["skep"] }] }); // the issuer ignores the name
}

/** Creates a key, and the request to certify it for a host name. */
export function createServerRequest(host: string): Promise<KeyAndCsr> {
  return createRequest({
    name: host.length <= COMMON_NAME_LENGTH_MAX ? [{ CN: [host] }] : [],
    extensions: [new x509.SubjectAlternativeNameExtension([{ type: "dns", value: host }])],
  });
}

async function createRequest(
  subject: Pick<x509.Pkcs10CertificateRequestCreateParams, "extensions" | "name">,
): Promise<KeyAndCsr> {
  const keys = await newKeys();
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    ...subject,
    keys,
    signingAlgorithm: SIGNING_ALGORITHM,
  });
  return { keyPem: await privateKeyPem(keys.privateKey), csrPem: `${request.toString("pem")}\n` };
}

export async function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return await webcrypto.subtle.generateKey(KEY_ALGORITHM, true, ["sign", "verify"]);
}

export async function privateKeyPem(key: webcrypto.CryptoKey): Promise<string> {
  const der = await webcrypto.subtle.exportKey("pkcs8", key);
  return `${x509.PemConverter.encode(der, "PRIVATE KEY")}\n`;
}
