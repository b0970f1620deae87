import "reflect-metadata"; // @peculiar/x509 does not load without it

import { createPrivateKey } from "node:crypto";

import * as x509 from "@peculiar/x509";
import { expect, test } from "vitest";

import { createRoot, P256, rsa } from "../../../test/certificates.js";
import { crossSign } from "./cross-sign.js";
import { checkOwnRoot } from "./own-root.js";

const NOW_MS = Date.now();
const DAY_MS = 24 * 3_600_000;
const NOT_CA = new x509.BasicConstraintsExtension(false, undefined, true);

const root = await createRoot();
const other = await createRoot({ name: "CN=Other Root" });
const encrypted = createPrivateKey(root.keyPem).export({
  type: "pkcs8",
  format: "pem",
  cipher: "aes-256-cbc",
  passphrase: "x",
});

const checking = (certificate: string, key = "") => {
  return () => checkOwnRoot({ certificate, key }, NOW_MS);
};

test.each([
  ["P-256", P256],
  ["P-384", { name: "ECDSA", namedCurve: "P-384", hash: "SHA-384" }],
  ["RSA", rsa(2_048)],
])("a root with a key of the kind %s is accepted, in any PEM form", async (_kind, algorithm) => {
  const { certificatePem, keyPem } = await createRoot({ algorithm });
  const type = algorithm.name === "ECDSA" ? "sec1" : "pkcs1";
  const key = createPrivateKey(keyPem).export({ type, format: "pem" });
  const certificate = `Example Root\r\n${certificatePem.replaceAll("\n", "\r\n")}`;
  const checked = checkOwnRoot({ certificate, key }, NOW_MS);
  expect(checked).toEqual({ certificatePem, keyPem });
});

test.each([
  ["another key", root.certificatePem, other.keyPem, "does not match the CA certificate"],
  ["no key at all", root.certificatePem, "hunter2", "not a private key in PEM format"],
  ["an encrypted key", root.certificatePem, encrypted, "is encrypted"],
  ["no certificate", "hunter2", "", "not a certificate in PEM format"],
  ["a broken one", root.certificatePem.replace("MII", "AAA"), "", "cannot be read"],
  ["two", root.certificatePem + other.certificatePem, "", "and not 2 certificates"],
  ["an intermediate one", await crossSign(root, other.certificatePem, NOW_MS), "", "is not a root"],
])("%s is refused", (_case, certificate, key, message) => {
  expect(checking(certificate, key)).toThrow(message);
});

test.each([
  ["has expired", { nowMs: NOW_MS - 10 * DAY_MS, lifeMs: DAY_MS }, "expired at"],
  ["expires soon", { lifeMs: 300 * DAY_MS }, "expires too soon"],
  ["is not valid yet", { nowMs: NOW_MS + DAY_MS }, "is not valid before"],
  ["may not issue any", { constraints: NOT_CA }, "is no CA certificate"],
  ["has a weak key", { algorithm: rsa(1_024) }, "not accepted (rsa 1024)"],
  ["has a weak signature", { algorithm: rsa(2_048, "SHA-1") }, "SHA-1, which is too weak"],
])("a certificate that %s is refused", async (_case, options, message) => {
  const { certificatePem } = await createRoot(options);
  expect(checking(certificatePem)).toThrow(message);
});
