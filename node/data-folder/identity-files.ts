/**
 * A node's identity on disk, in `certificates/` of the data folder. Key and certificate share one
 * file, so that a renewal replaces both atomically. On a manager with autolock the key is encrypted
 * with the unlock key (PKCS #8), once for each of two unlock keys while one replaces the other.
 */
import { createPrivateKey, X509Certificate } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";

import { readFileIfExists, replaceFile } from "../../shared/durable-file.js";
import { FailedPreconditionError } from "../../shared/errors/cluster-error.js";
import type { TlsIdentity } from "../../shared/rpc/tls-identity.js";

const FOLDER = "certificates";
const NODE_FILE = "node.pem";
const ROOT_FILE = "root.pem";

const REMEDY =
  "Restore the file from a copy. Without one, this host can only join again as a new node: " +
  "move the data directory away, start skepd, and use swarm join, or swarm restore with a backup if it was the only manager.";

const KEY_PATTERN =
  /-----BEGIN (?:ENCRYPTED )?PRIVATE KEY-----[^-]+-----END (?:ENCRYPTED )?PRIVATE KEY-----\n?/g;
/** The unlock key has 256 random bits: any cipher that OpenSSL reads will do. */
const LOCK_CIPHER = "aes-256-cbc";

/** An identity whose private key cannot be read without the right unlock key. */
export type LockedIdentity = Omit<TlsIdentity, "keyPem"> & { readonly keyPem?: undefined };

/** A damaged identity counts, too. */
export async function hasIdentity(dataDir: string): Promise<boolean> {
  return (await readFileIfExists(join(dataDir, FOLDER, ROOT_FILE))) !== undefined;
}

/**
 * Returns undefined if the host has no identity.
 * @param unlockKey is needed if the private key is locked.
 * @throws FailedPreconditionError the files are incomplete or damaged.
 */
export async function readIdentity(
  dataDir: string,
  unlockKey?: string,
): Promise<TlsIdentity | LockedIdentity | undefined> {
  const folder = join(dataDir, FOLDER);
  const [node, rootPem] = await Promise.all([
    readFileIfExists(join(folder, NODE_FILE)),
    readFileIfExists(join(folder, ROOT_FILE)),
  ]);
  if (node === undefined) return undefined; // written last, so the identity was never complete
  const keys = node.match(KEY_PATTERN) ?? [];
  const certificatePem = node.replace(KEY_PATTERN, "");
  if (keys.length === 0 || !certificatePem.includes("BEGIN CERTIFICATE")) {
    throw damaged(join(folder, NODE_FILE), "contains no private key and certificate");
  }
  if (rootPem === undefined) throw damaged(join(folder, ROOT_FILE), "is missing");
  const isLocked = keys.every((key) => key.includes("ENCRYPTED"));
  const keyPem = isLocked ? unlockedKey(keys, certificatePem, unlockKey) : keys[0];
  const hasKey = isLocked || (keyPem !== undefined && isReadable(() => createPrivateKey(keyPem)));
  if (!hasKey || !isCertificate(certificatePem)) {
    throw damaged(join(folder, NODE_FILE), "is incomplete");
  }
  if (!isCertificate(rootPem)) throw damaged(join(folder, ROOT_FILE), "is incomplete");
  const certificates = { certificatePem, rootPem };
  return keyPem === undefined ? certificates : { ...certificates, keyPem };
}

/** @param unlockKeys each of them opens the private key; without any it is not locked. */
export async function writeIdentity(
  dataDir: string,
  { certificatePem, keyPem, rootPem }: TlsIdentity,
  unlockKeys: readonly string[] = [],
): Promise<void> {
  const folder = join(dataDir, FOLDER);
  const locked = unlockKeys.map((unlockKey) => lockedKey(keyPem, unlockKey));
  const keys = locked.length === 0 ? keyPem : locked.join("");
  await replaceFile(join(folder, ROOT_FILE), rootPem, "durable");
  await replaceFile(join(folder, NODE_FILE), keys + certificatePem, "durable");
}

function lockedKey(keyPem: string, passphrase: string): string {
  const options = { type: "pkcs8", format: "pem", cipher: LOCK_CIPHER, passphrase } as const;
  return createPrivateKey(keyPem).export(options);
}

/** @returns undefined if the unlock key opens none of them. */
function unlockedKey(
  keys: readonly string[],
  certificatePem: string,
  passphrase: string | undefined,
): string | undefined {
  if (passphrase === undefined) return undefined;
  for (const key of keys) {
    try {
      const opened = createPrivateKey({ key, passphrase });
      // With a wrong passphrase the padding is right by chance in one of 256 cases.
      if (!new X509Certificate(certificatePem).checkPrivateKey(opened)) continue;
      return opened.export({ type: "pkcs8", format: "pem" });
    } catch {
      // Locked with another unlock key.
    }
  }
  return undefined;
}

export async function removeIdentity(dataDir: string): Promise<void> {
  await rm(join(dataDir, FOLDER), { recursive: true, force: true });
}

function isCertificate(pem: string): boolean {
  return isReadable(() => new X509Certificate(pem));
}

function isReadable(parse: () => unknown): boolean {
  try {
    parse();
    return true;
  } catch {
    return false;
  }
}

function damaged(path: string, what: string): FailedPreconditionError {
  return new FailedPreconditionError(`the node's identity is damaged: ${path} ${what}. ${REMEDY}`);
}

/** The error for a node whose settings exist. */
export function missingIdentity(dataDir: string): FailedPreconditionError {
  return damaged(join(dataDir, FOLDER, NODE_FILE), "is missing");
}
