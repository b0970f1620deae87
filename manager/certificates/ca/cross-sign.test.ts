import "reflect-metadata";

import { connect, createServer, type Server, type TLSSocket } from "node:tls";

import * as x509 from "@peculiar/x509";
import { expect, onTestFinished, test } from "vitest";

import type { Authority } from "../../../shared/model/cluster.js";
import type { ClusterId, NodeId } from "../../../shared/model/ids.js";
import { createAuthority, createCertificateRequest, issueCertificate } from "./authority.js";
import { crossSign, requiredName } from "./cross-sign.js";

const CLUSTER = "c".repeat(25) as ClusterId;
const NOW_MS = Date.now();

/** Its key is that of another root with the same name, and it permits no intermediate ones. */
async function strictRoot(name: string): Promise<Authority> {
  const { keyPem, certificatePem } = await createAuthority(CLUSTER, NOW_MS, new x509.Name(name));
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const der = x509.PemConverter.decodeFirst(keyPem);
  const privateKey = await crypto.subtle.importKey("pkcs8", der, algorithm, true, ["sign"]);
  const before = new x509.X509Certificate(certificatePem);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: before.subjectName,
    keys: { privateKey, publicKey: await before.publicKey.export() },
    signingAlgorithm: algorithm,
    notBefore: before.notBefore,
    notAfter: before.notAfter,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      await x509.SubjectKeyIdentifierExtension.create(before.publicKey),
    ],
  });
  return { keyPem, certificatePem: certificate.toString("pem") };
}

/** Whether a client that trusts `trusted` accepts a server with a certificate of `issuer`. */
async function accepts(trusted: Authority, issuer: Authority): Promise<true | string> {
  const { csrPem, keyPem } = await createCertificateRequest();
  const subject = { nodeId: "n1" as NodeId, role: "manager", clusterId: CLUSTER } as const;
  const options = { subject, nowWallMs: NOW_MS, lifeMs: 3_600_000 };
  const cert = await issueCertificate(issuer, csrPem, options);
  const server: Server = createServer({ cert, key: keyPem, minVersion: "TLSv1.3" });
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as { port: number };
  return await new Promise((resolve) => {
    const ca = trusted.certificatePem;
    const socket: TLSSocket = connect({ port, host: "127.0.0.1", ca, servername: "n1" }, () => {
      socket.destroy();
      resolve(true);
    });
    socket.on("error", (error: Error) => resolve(error.message));
  });
}

test("a host that trusts either root accepts certificates of the next one", async () => {
  const present = await createAuthority(CLUSTER, NOW_MS);
  const next = await createAuthority(CLUSTER, NOW_MS);
  expect(await accepts(present, next)).not.toBe(true);
  const crossSignedPem = await crossSign(present, next.certificatePem, NOW_MS);
  const crossed = { ...next, crossSignedPem };
  expect(await accepts(present, crossed)).toBe(true);
  expect(await accepts(next, crossed)).toBe(true);
  const third = await createAuthority(CLUSTER, NOW_MS, new x509.Name("CN=Example Root"));
  const chain = (await crossSign(next, third.certificatePem, NOW_MS)) + crossSignedPem;
  expect(await accepts(present, { ...third, crossSignedPem: chain })).toBe(true);
});

test("a root that permits no intermediate certificates is followed by one with its name", async () => {
  const present = await strictRoot(`O=${CLUSTER}, CN=skep-ca`);
  const other = await createAuthority(CLUSTER, NOW_MS, new x509.Name("CN=Example Root"));
  await expect(crossSign(present, other.certificatePem, NOW_MS)).rejects.toThrow(
    "rotate to a generated root first",
  );
  const next = await createAuthority(CLUSTER, NOW_MS, requiredName(present.certificatePem));
  const crossSignedPem = await crossSign(present, next.certificatePem, NOW_MS);
  expect(await accepts(present, { ...next, crossSignedPem })).toBe(true);
});
