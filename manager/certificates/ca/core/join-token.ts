/**
 * Join tokens in Docker's format, `SWMTKN-1-<digest>-<secret>`. The digest pins the cluster's root
 * certificate for the joining host; the secret determines its role and can be rotated.
 */
import { InvalidArgumentError } from "../../../../shared/errors/cluster-error.js";
import type { Random } from "../../../../shared/ports/random.js";

export interface JoinToken {
  /** SHA-256 of the root certificate, base36. */
  readonly digest: string;
  readonly secret: string;
}

/** 256 bits in base36. */
const DIGEST_LENGTH = 50;
/** 129 bits in base36. */
const SECRET_LENGTH = 25;
const PREFIX = "SWMTKN-1-";
const DIGITS = "0123456789abcdefghijklmnopqrstuvwxyz";
const TOKEN_PATTERN = /^SWMTKN-1-([0-9a-z]{50})-([0-9a-z]{25})$/;

export function newJoinSecret(random: Random): string {
  let secret = "";
  for (let i = 0; i < SECRET_LENGTH; i++) secret += DIGITS.charAt(random.below(DIGITS.length));
  return secret;
}

export function formatJoinToken(token: JoinToken): string {
  return `${PREFIX}${token.digest}-${token.secret}`;
}

/** @throws InvalidArgumentError with the reason, but without the token, which is a secret. */
export function parseJoinToken(text: string): JoinToken {
  const [, digest, secret] = TOKEN_PATTERN.exec(text.trim()) ?? [];
  if (digest === undefined || secret === undefined) {
    throw new InvalidArgumentError(`invalid join token: ${describeProblem(text.trim())}`);
  }
  return { digest, secret };
}

/**
 * Formats the digest of the root certificate for join tokens.
 * @param sha256 the 32 bytes of the hash of the certificate's DER encoding
 */
export function formatDigest(sha256: Uint8Array): string {
  let number = 0n;
  for (const byte of sha256) number = (number << 8n) | BigInt(byte);
  return number.toString(36).padStart(DIGEST_LENGTH, "0");
}

function describeProblem(text: string): string {
  if (!text.startsWith(PREFIX)) return `it must start with ${PREFIX}`;
  const parts = text.slice(PREFIX.length).split("-");
  if (parts.length !== 2) return `it must have the form ${PREFIX}<digest>-<secret>`;
  const [digest = "", secret = ""] = parts;
  if (digest.length !== DIGEST_LENGTH) {
    return `its digest has ${digest.length} characters instead of ${DIGEST_LENGTH}: was it copied completely?`;
  }
  if (secret.length !== SECRET_LENGTH) {
    return `its secret has ${secret.length} characters instead of ${SECRET_LENGTH}: was it copied completely?`;
  }
  return "it may only contain digits and lowercase letters";
}
