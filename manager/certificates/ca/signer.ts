/** Signs with the key of a root: one that the cluster created, or one that a user provided. */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import { createPrivateKey, type KeyObject, webcrypto } from "node:crypto";

import * as x509 from "@peculiar/x509";

import type { Authority } from "../../../shared/model/cluster.js";

export interface Signer {
  readonly certificate: x509.X509Certificate;
  readonly signingKey: webcrypto.CryptoKey;
  readonly signingAlgorithm: SigningAlgorithm;
}

type SigningAlgorithm = { readonly name: string; readonly hash: string } & (
  | { readonly namedCurve: string }
  | { readonly namedCurve?: never }
);

const EC_ALGORITHMS: Readonly<Record<string, SigningAlgorithm>> = {
  prime256v1: { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" },
  secp384r1: { name: "ECDSA", namedCurve: "P-384", hash: "SHA-384" },
  secp521r1: { name: "ECDSA", namedCurve: "P-521", hash: "SHA-512" },
};
const RSA_ALGORITHM: SigningAlgorithm = { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" };

/** Cached, because parsing the key and the certificate costs more than a signature. */
const signers = new WeakMap<Authority, Signer>();

/** @param authority with its key */
export async function openSigner(authority: Authority): Promise<Signer> {
  const signer = signers.get(authority) ?? (await parseSigner(authority));
  signers.set(authority, signer);
  return signer;
}

async function parseSigner(authority: Authority): Promise<Signer> {
  const key = createPrivateKey(authority.keyPem);
  const signingAlgorithm = signingAlgorithmOf(key);
  if (signingAlgorithm === undefined)
    throw new TypeError("the root has an unsupported kind of key");
  const der = key.export({ type: "pkcs8", format: "der" });
  return {
    certificate: new x509.X509Certificate(authority.certificatePem),
    signingKey: await webcrypto.subtle.importKey("pkcs8", der, signingAlgorithm, false, ["sign"]),
    signingAlgorithm,
  };
}

/** Returns undefined for kinds of keys that no root may have. */
export function signingAlgorithmOf(key: KeyObject): SigningAlgorithm | undefined {
  if (key.asymmetricKeyType === "rsa") return RSA_ALGORITHM;
  return EC_ALGORITHMS[key.asymmetricKeyDetails?.namedCurve ?? ""];
}

/**
 * Identifies the root's key in what it issues. Where two roots have the same name, clients find the
 * right one by it.
 */
export async function authorityKeyIdentifier(
  root: x509.X509Certificate,
): Promise<x509.AuthorityKeyIdentifierExtension> {
  const own = root.getExtension(x509.SubjectKeyIdentifierExtension);
  return own === null
    ? await x509.AuthorityKeyIdentifierExtension.create(root.publicKey)
    : new x509.AuthorityKeyIdentifierExtension(own.keyId);
}

export function pemOf(certificate: x509.X509Certificate): string {
  return `${certificate.toString("pem")}\n`;
}
