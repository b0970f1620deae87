/**
 * Reads a chain and its key from PEM. Caddy refuses its whole configuration for one pair that Go
 * cannot load, so the pair is written again in one form, and what only OpenSSL accepts is refused.
 */
import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from "node:crypto";

import type { Secret } from "../../../../shared/model/secret.js";
import type { StoredRecord } from "../../../../shared/records/record.js";
import { privateText } from "../../../store/records/private-text.js";
import { chainOf, issuerName } from "./chain.js";

export interface KeyPair {
  /** The certificate of the key comes first. */
  readonly chainPem: string;
  readonly keyPem: string;
  readonly issuer: string;
  /** The name of an issuer whose certificate clients need, and which the chain lacks. */
  readonly missingIssuer: string | undefined;
  readonly names: readonly string[];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

const CERTIFICATES = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g;
const KEY = /-----BEGIN (?:RSA |EC )?PRIVATE KEY-----[^-]*-----END (?:RSA |EC )?PRIVATE KEY-----/;
const ENCRYPTED = /BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED/;
const CURVES = ["prime256v1", "secp384r1", "secp521r1"];
const RSA_BITS_MIN = 2_048;

const parsed = new WeakMap<Secret | StoredRecord, KeyPair | string>();

/** Like `readKeyPair`, but each secret or record is read once. */
export function keyPairOf(stored: Secret | StoredRecord): KeyPair | string {
  return parsed.getOrInsertComputed(stored, () => readKeyPair(privateText(stored)));
}

/** @returns the pair, or what is wrong with the text, to follow "the secret" in a sentence */
export function readKeyPair(text: string): KeyPair | string {
  const blocks = text.match(CERTIFICATES);
  const keyBlock = KEY.exec(text)?.[0];
  if (blocks === null && text.includes("\0")) return "is binary or UTF-16; save it as PEM in UTF-8";
  if (blocks === null) return "has no certificate in PEM format";
  if (ENCRYPTED.test(text)) return "has an encrypted key; decrypt it with `openssl pkey`";
  if (keyBlock === undefined)
    return "has no private key in PEM format; it needs the chain and the key";
  try {
    return pairOf(
      blocks.map((block) => new X509Certificate(rewrapped(block))),
      createPrivateKey(rewrapped(keyBlock)),
    );
  } catch {
    // OpenSSL's messages name its own functions, and nothing that helps a user.
    return "has a damaged certificate or key";
  }
}

export function covers({ names }: KeyPair, host: string): boolean {
  return names.includes(host) || names.includes(host.replace(/^[^.]+(?=\.)/, "*"));
}

/** Mail, web forms, YAML and JSON indent, join or escape the lines of a block. */
function rewrapped(block: string): string {
  const [, begin = "", body = "", end = ""] = block.split("-----");
  const lines = body.replace(/\s|\\[nr]/g, "").match(/.{1,64}/g) ?? [];
  return [`-----${begin}-----`, ...lines, `-----${end}-----`].join("\n");
}

function pairOf(chain: readonly X509Certificate[], given: KeyObject): KeyPair | string {
  if (!isSupported(given))
    return "has an unsupported key; use RSA with at least 2048 bits, P-256, P-384, P-521 or Ed25519";
  const leaf = chain.find((certificate) => certificate.checkPrivateKey(given));
  if (leaf === undefined) return "has a key that does not match its certificate";
  // A JWK names its curve and has both coordinates, as Go requires.
  const key = createPrivateKey({ key: given.export({ format: "jwk" }), format: "jwk" });
  if (!leaf.raw.includes(createPublicKey(key).export({ type: "spki", format: "der" })))
    return "has a certificate with explicit curve parameters or a compressed point, which Caddy cannot load";
  if (leaf.serialNumber.startsWith("-"))
    return "has a certificate with a negative serial number, which Caddy cannot load";
  const names = (leaf.subjectAltName ?? "").toLowerCase().split(", ");
  const { certificates, missingIssuer } = chainOf(leaf, chain);
  return {
    chainPem: certificates.join(""),
    keyPem: key.export({ type: "pkcs8", format: "pem" }),
    issuer: issuerName(leaf),
    missingIssuer,
    names: names.filter((name) => name.startsWith("dns:")).map((name) => name.slice("dns:".length)),
    notBeforeMs: Date.parse(leaf.validFrom),
    notAfterMs: Date.parse(leaf.validTo),
  };
}

function isSupported({
  asymmetricKeyType: type,
  asymmetricKeyDetails: details,
}: KeyObject): boolean {
  if (type === "rsa") return (details?.modulusLength ?? 0) >= RSA_BITS_MIN;
  return type === "ed25519" || CURVES.includes(details?.namedCurve ?? "");
}
