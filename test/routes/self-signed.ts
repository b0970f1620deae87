/** Certificates of servers for tests. Each is its own root. */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import { webcrypto } from "node:crypto";
import { isIP } from "node:net";

import * as x509 from "@peculiar/x509";

import { privateKeyPem } from "../../shared/certificate-request.js";
import { DAY_MS, HOUR_MS } from "../../shared/core/time.js";
import type { Authority } from "../../shared/model/cluster.js";
import { P256, type RootOptions } from "../certificates.js";

/** @param names host names and addresses */
export async function selfSigned(
  names: readonly string[],
  { algorithm = P256, lifeMs = 90 * DAY_MS, nowMs = Date.now() }: RootOptions = {},
): Promise<Authority> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const alternatives = names.map((value) => ({ type: isIP(value) ? "ip" : "dns", value }) as const);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: "O=Example, CN=Server",
    keys,
    signingAlgorithm: algorithm,
    notBefore: new Date(nowMs - HOUR_MS),
    notAfter: new Date(nowMs + lifeMs),
    extensions: [new x509.SubjectAlternativeNameExtension(alternatives)],
  });
  return {
    certificatePem: `${certificate.toString("pem")}\n`,
    keyPem: await privateKeyPem(keys.privateKey),
  };
}
