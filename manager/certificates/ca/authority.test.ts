import "reflect-metadata";

import { webcrypto, X509Certificate } from "node:crypto";

import * as x509 from "@peculiar/x509";
import { beforeAll, describe, expect, test } from "vitest";

import type { Authority } from "../../../shared/model/cluster.js";
import type { ClusterId, NodeId } from "../../../shared/model/ids.js";
import { readNodeCertificate } from "../../../shared/rpc/tls-identity.js";
import { createAuthority, createCertificateRequest, issueCertificate } from "./authority.js";
import { rootDigest } from "./join-tokens.js";

const NOW_MS = Date.UTC(2026, 5, 1);
const HOUR_MS = 3_600_000;
const SUBJECT = {
  nodeId: "n".repeat(25) as NodeId,
  role: "worker",
  clusterId: "c".repeat(25) as ClusterId,
} as const;

let authority: Authority;

beforeAll(async () => {
  authority = await createAuthority(SUBJECT.clusterId, NOW_MS);
});

function issue(csrPem: string, lifeMs = 24 * HOUR_MS): Promise<string> {
  return issueCertificate(authority, csrPem, { subject: SUBJECT, nowWallMs: NOW_MS, lifeMs });
}

test("the root certificate uses P-256, contains the cluster id and is valid for ten years", () => {
  const root = new X509Certificate(authority.certificatePem);
  expect(root.ca).toBe(true);
  expect(root.subject).toBe(`O=${SUBJECT.clusterId}\nCN=skep-ca`);
  expect(root.publicKey.asymmetricKeyDetails).toEqual({ namedCurve: "prime256v1" });
  expect(Date.parse(root.validFrom)).toBe(NOW_MS - HOUR_MS);
  expect(Date.parse(root.validTo)).toBe(NOW_MS + 3_650 * 24 * HOUR_MS);
});

test("a node certificate contains its identity, is signed by the root, and is backdated by an hour", async () => {
  const { csrPem, keyPem } = await createCertificateRequest();
  const pem = await issue(csrPem);
  const certificate = new X509Certificate(pem);
  expect(certificate.verify(new X509Certificate(authority.certificatePem).publicKey)).toBe(true);
  expect(certificate.checkIssued(new X509Certificate(authority.certificatePem))).toBe(true);
  expect(certificate.subjectAltName).toBe(`DNS:${SUBJECT.nodeId}`);
  expect(certificate.ca).toBe(false);
  expect(readNodeCertificate(pem)).toEqual({
    ...SUBJECT,
    validFromMs: NOW_MS - HOUR_MS,
    validUntilMs: NOW_MS + 24 * HOUR_MS,
  });
  expect(pem.match(/BEGIN CERTIFICATE/g)).toHaveLength(2);
  expect(keyPem).toContain("BEGIN PRIVATE KEY");
});

test("no certificate is valid longer than the root", async () => {
  const { csrPem } = await createCertificateRequest();
  const { validUntilMs } = readNodeCertificate(await issue(csrPem, 9_999 * 24 * HOUR_MS));
  expect(validUntilMs).toBe(Date.parse(new X509Certificate(authority.certificatePem).validTo));
});

test("the subject in the request is ignored", async () => {
  const algorithm = { name: "ECDSA", namedCurve: "P-256" } as const;
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: "CN=someone-else, OU=manager, O=another-cluster",
    keys,
    signingAlgorithm: { ...algorithm, hash: "SHA-256" },
  });
  const issued = readNodeCertificate(await issue(request.toString("pem")));
  expect(issued).toMatchObject(SUBJECT);
});

describe("a request is rejected", () => {
  test.each([
    "",
    "nonsense",
    "-----BEGIN CERTIFICATE REQUEST-----\nAAAA\n-----END CERTIFICATE REQUEST-----",
  ])("if it is malformed: %j", async (csrPem) => {
    await expect(issue(csrPem)).rejects.toThrow("the certificate request is malformed");
  });

  test.each([
    ["on another curve", { name: "ECDSA", namedCurve: "P-384" }, "ECDSA P-384"],
    [
      "with an RSA key",
      {
        name: "RSASSA-PKCS1-v1_5",
        hash: "SHA-256",
        modulusLength: 2_048,
        publicExponent: new Uint8Array([1, 0, 1]),
      },
      "RSASSA-PKCS1-v1_5",
    ],
  ])("%s", async (_case, algorithm, named) => {
    const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
    const request = await x509.Pkcs10CertificateRequestGenerator.create({
      keys,
      signingAlgorithm: { hash: "SHA-256", ...algorithm },
    });
    await expect(issue(request.toString("pem"))).rejects.toThrow(
      `must be for an ECDSA key on P-256, not ${named}`,
    );
  });

  test("if its key did not sign it", async () => {
    const { csrPem } = await createCertificateRequest();
    const tampered = new Uint8Array(new x509.Pkcs10CertificateRequest(csrPem).rawData);
    const last = tampered.length - 1; // within the signature
    tampered[last] = (tampered[last] ?? 0) ^ 1;
    const pem = x509.PemConverter.encode(tampered.buffer, "CERTIFICATE REQUEST");
    await expect(issue(pem)).rejects.toThrow("is not signed by its own key");
  });
});

test("the root's digest does not depend on the PEM formatting", () => {
  expect(rootDigest(`\n${authority.certificatePem.trim()}\n\n`)).toBe(
    rootDigest(authority.certificatePem),
  );
  expect(rootDigest(authority.certificatePem)).toHaveLength(50);
  expect(() => rootDigest("nonsense")).toThrow("not a valid root certificate");
});
