/** Checks a root certificate that a user provides. Each refusal names its cause. */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import {
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  type webcrypto,
  X509Certificate,
} from "node:crypto";

import * as x509 from "@peculiar/x509";

import { DAY_MS } from "../../../shared/core/time.js";
import { InvalidArgumentError } from "../../../shared/errors/cluster-error.js";
import type { Authority } from "../../../shared/model/cluster.js";
import { pemOf, signingAlgorithmOf } from "./signer.js";

/** Docker Swarm requires the same. */
const MIN_LEFT_MS = 365 * DAY_MS;
const MIN_RSA_BITS = 2_048;
const WEAK_HASHES = ["MD5", "SHA-1"];

/**
 * @param sent PEM; without a key if an external authority has it
 * @returns both in one form, so that they can be compared
 * @throws InvalidArgumentError
 */
export function checkOwnRoot(
  sent: { readonly certificate: string; readonly key: string },
  nowWallMs: number,
): Authority {
  const certificate = readRoot(sent.certificate);
  checkUse(certificate);
  checkValidity(certificate, nowWallMs);
  const publicKey = new X509Certificate(Buffer.from(certificate.rawData)).publicKey;
  checkStrength(certificate, publicKey);
  const keyPem = sent.key.trim() === "" ? "" : readKey(sent.key, publicKey);
  return { certificatePem: pemOf(certificate), keyPem };
}

/** @throws InvalidArgumentError */
function readRoot(pem: string): x509.X509Certificate {
  let certificates: readonly x509.X509Certificate[];
  try {
    const blocks = x509.PemConverter.decodeWithHeaders(pem);
    const parts = blocks.filter(({ type }) => type === "CERTIFICATE");
    certificates = parts.map(({ rawData }) => new x509.X509Certificate(rawData));
  } catch (cause) {
    throw new InvalidArgumentError("the CA certificate cannot be read", { cause });
  }
  const [certificate] = certificates;
  if (certificate === undefined)
    throw new InvalidArgumentError("the CA certificate is not a certificate in PEM format");
  if (certificates.length === 1) return certificate;
  throw new InvalidArgumentError(
    `the CA certificate must be the root alone, and not ${certificates.length} certificates`,
  );
}

/** @throws InvalidArgumentError */
function checkUse(certificate: x509.X509Certificate): void {
  const mayIssue = certificate.getExtension(x509.BasicConstraintsExtension)?.ca === true;
  const usages = certificate.getExtension(x509.KeyUsagesExtension)?.usages;
  const maySign = usages === undefined || (usages & x509.KeyUsageFlags.keyCertSign) !== 0;
  if (!mayIssue || !maySign) {
    throw new InvalidArgumentError(
      `the certificate of "${certificate.subject}" is no CA certificate: it may not sign others`,
    );
  }
  const own = new X509Certificate(Buffer.from(certificate.rawData));
  if (own.checkIssued(own) && own.verify(own.publicKey)) return;
  throw new InvalidArgumentError(
    `the CA certificate of "${certificate.subject}" is not a root: "${certificate.issuer}" has issued it`,
  );
}

/** @throws InvalidArgumentError */
function checkValidity({ notAfter, notBefore }: x509.X509Certificate, nowWallMs: number): void {
  if (nowWallMs < notBefore.getTime())
    throw new InvalidArgumentError(
      `the CA certificate is not valid before ${notBefore.toISOString()}`,
    );
  if (nowWallMs > notAfter.getTime())
    throw new InvalidArgumentError(`the CA certificate expired at ${notAfter.toISOString()}`);
  if (notAfter.getTime() - nowWallMs >= MIN_LEFT_MS) return;
  throw new InvalidArgumentError(
    `the CA certificate expires too soon: at ${notAfter.toISOString()}, which is less than a year from now`,
  );
}

/** @throws InvalidArgumentError */
function checkStrength(certificate: x509.X509Certificate, key: KeyObject): void {
  const { modulusLength, namedCurve } = key.asymmetricKeyDetails ?? {};
  const kind = `${key.asymmetricKeyType ?? "unknown"} ${namedCurve ?? modulusLength ?? ""}`.trim();
  const isWeak = modulusLength !== undefined && modulusLength < MIN_RSA_BITS;
  if (isWeak || signingAlgorithmOf(key) === undefined) {
    throw new InvalidArgumentError(
      `the key of the CA certificate is not accepted (${kind}): use ECDSA on P-256, P-384 or P-521, or RSA with ${MIN_RSA_BITS} bits or more`,
    );
  }
  const { hash } = certificate.signatureAlgorithm as unknown as {
    readonly hash: webcrypto.Algorithm;
  };
  if (!WEAK_HASHES.includes(hash.name)) return;
  throw new InvalidArgumentError(
    `the CA certificate is signed with ${hash.name}, which is too weak`,
  );
}

/** @throws InvalidArgumentError without any part of the key */
function readKey(pem: string, publicKey: KeyObject): string {
  if (pem.includes("ENCRYPTED")) {
    throw new InvalidArgumentError("the CA key is encrypted: send it without a passphrase");
  }
  let key: KeyObject;
  try {
    key = createPrivateKey(pem);
  } catch {
    // OpenSSL's error may name parts of its input.
    throw new InvalidArgumentError("the CA key is not a private key in PEM format");
  }
  if (!createPublicKey(key).equals(publicKey)) {
    throw new InvalidArgumentError("the CA key does not match the CA certificate");
  }
  return key.export({ type: "pkcs8", format: "pem" });
}
