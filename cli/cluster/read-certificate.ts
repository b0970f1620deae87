/** Reads the validity of a certificate, for `cluster check`. */
import { X509Certificate } from "node:crypto";

import type { Certificate } from "./core/cluster-health.js";

/** @returns the certificate, or an empty list if `pem` is empty */
export function readCertificate(
  kind: Certificate["kind"],
  name: string,
  pem: string,
): Certificate[] {
  if (pem === "") return [];
  const { validFrom, validTo } = new X509Certificate(pem);
  return [{ kind, name, fromMs: Date.parse(validFrom), untilMs: Date.parse(validTo) }];
}
