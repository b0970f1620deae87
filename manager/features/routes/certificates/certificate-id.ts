/** Names a certificate to its authority (RFC 9773, 4.1). */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import * as x509 from "@peculiar/x509";

import type { StoredRecord } from "../../../../shared/records/record.js";
import type { NameState } from "./core/attempts.js";
import { keyPairOf } from "./key-pair.js";

/** @returns undefined for a certificate that does not identify its issuer's key */
export function certificateId(record: StoredRecord<"acme-certificate">): string | undefined {
  const pair = keyPairOf(record);
  if (typeof pair === "string") return undefined;
  const leaf = new x509.X509Certificate(x509.PemConverter.decodeFirst(pair.chainPem));
  const keyId = leaf.getExtension(x509.AuthorityKeyIdentifierExtension)?.keyId;
  // In DER, a positive number never begins with a set bit.
  const serial = leaf.serialNumber.replace(/^(?=[89a-f])/i, "00");
  return (
    keyId && [keyId, serial].map((hex) => Buffer.from(hex, "hex").toString("base64url")).join(".")
  );
}

/**
 * The id of the certificate that an order replaces. Authorities accept only a certificate of the
 * same account.
 */
export function replacedId({ account, certificate, directory }: NameState): string | undefined {
  if (account === undefined || certificate?.facts.directory !== directory) return undefined;
  return account.createdAtMs <= certificate.createdAtMs ? certificateId(certificate) : undefined;
}
