/** Replacing the root, also by and of an external authority, which is a server on loopback. */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import { once } from "node:events";
import { createServer } from "node:https";
import { type AddressInfo, createServer as createTcpServer } from "node:net";

import * as x509 from "@peculiar/x509";
import { beforeEach, expect, onTestFinished, test } from "vitest";

import type { CAConfig } from "../../../shared/docker-api/swarm-spec.js";
import type { Authority, Cluster } from "../../../shared/model/cluster.js";
import type { NodeId } from "../../../shared/model/ids.js";
import { silentLogger } from "../../../shared/ports/logger.js";
import { systemClock } from "../../../shared/ports/system-clock.js";
import { systemRandom } from "../../../shared/ports/system-random.js";
import { STATE_FORMAT } from "../../../shared/rpc/state-format.js";
import { type IdentitySource, readNodeCertificate } from "../../../shared/rpc/tls-identity.js";
import { createRoot } from "../../../test/certificates.js";
import { type TestCluster, testCluster } from "../../../test/identities.js";
import { sampleNode } from "../../../test/samples/objects.js";
import { revealed } from "../../../test/setup/revealed.js";
import { sampleCluster } from "../../../test/store/samples.js";
import { createMemoryStore } from "../../store/memory-store.js";
import type { Store } from "../../store/store.js";
import { createCertificateRequest, issueCertificate } from "./authority.js";
import { Issuer } from "./issuer.js";
import { planRootChange } from "./plan-root-change.js";
import { openSigner } from "./signer.js";

const NODE = "n1" as NodeId;
const RELEASE = { Version: "1", StateFormat: STATE_FORMAT };

let world: TestCluster;
let identity: IdentitySource;
let store: Store;

beforeEach(async () => {
  world = await testCluster();
  ({ identity } = await world.certify("manager"));
  ({ store } = createMemoryStore({ clock: systemClock }));
  const { authority, clusterId: id } = world;
  await store.update((tx) => {
    tx.apply({ kind: "create-cluster", cluster: sampleCluster({ id, authority }) });
    tx.apply({ kind: "create-node", node: sampleNode({ id: NODE, release: RELEASE }) });
  });
});

const cluster = (): Cluster => store.committed.cluster()!;

async function update(ca: CAConfig): Promise<void> {
  const options = { view: store.committed, identity, nowWallMs: Date.now() };
  const { caConfig, ...roots } = await planRootChange(ca, options);
  await store.update((tx) => {
    const spec = { ...cluster().spec, CAConfig: { ...cluster().spec.CAConfig, ...caConfig } };
    tx.apply({ kind: "update-cluster", spec, ...roots });
  });
}

/** Ends the rotation as the leader does once all nodes have followed. */
async function finish(): Promise<void> {
  const authority = cluster().rootRotation!;
  await store.update((tx) => tx.apply({ kind: "update-cluster", authority }));
}

/** @returns the URL of a server that signs with the key of `root`, as CFSSL does */
async function serveCfssl(root: Authority, refusal?: string): Promise<string> {
  const { csrPem, keyPem: key } = await createCertificateRequest();
  const subject = { nodeId: "localhost" as NodeId, role: "worker", clusterId: world.clusterId };
  const options = { subject, nowWallMs: Date.now(), lifeMs: 3_600_000 } as const;
  const cert = await issueCertificate(root, csrPem, options as never);
  const server = createServer({ cert, key }, (request, response) => {
    void (async () => {
      let body = "";
      for await (const part of request) body += String(part);
      if (refusal !== undefined) return void response.writeHead(403).end(refusal);
      const certificate = await signLikeCfssl(root, JSON.parse(body) as SignRequest);
      response.end(JSON.stringify({ success: true, result: { certificate }, errors: [] }));
    })();
  });
  onTestFinished(() => void server.close());
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return `https://localhost:${(server.address() as { port: number }).port}/api/v1/cfssl/sign`;
}

interface SignRequest {
  readonly certificate_request: string;
  readonly subject: { readonly CN: string; readonly names: readonly Record<string, string>[] };
  readonly extensions?: readonly { readonly id: string; readonly value: string }[];
}

async function signLikeCfssl(root: Authority, body: SignRequest): Promise<string> {
  const request = new x509.Pkcs10CertificateRequest(body.certificate_request);
  const { certificate, signingAlgorithm, signingKey } = await openSigner(root);
  const names = body.subject.names.flatMap((name) => Object.entries(name));
  const issued = await x509.X509CertificateGenerator.create({
    subject: [...names.map(([key, value]) => ({ [key]: [value] })), { CN: [body.subject.CN] }],
    issuer: certificate.subjectName,
    publicKey: request.publicKey,
    ...{ signingAlgorithm, signingKey },
    notBefore: new Date(Date.now() - 60_000),
    notAfter: new Date(Date.now() + 3_600_000),
    extensions: (body.extensions ?? []).map(
      ({ id, value }) => new x509.Extension(id, true, Buffer.from(value, "hex")),
    ),
  });
  return issued.toString("pem");
}

/** @returns the certificate of the node, followed by its issuer's */
async function renew(): Promise<string> {
  const { csrPem } = await createCertificateRequest();
  const options = { store, identity, clock: systemClock, random: systemRandom() };
  const issuer = new Issuer({ ...options, logger: silentLogger });
  const { node } = { node: readNodeCertificate(identity.current.certificatePem) };
  return (await issuer.renew({ csrPem }, { ...node, nodeId: NODE })).certificatePem;
}

test("a rotation is replaced by another, and ended by the present root", async () => {
  await update({ NodeCertExpiry: 7_200e9 });
  expect(cluster().rootRotation).toBeUndefined();
  await update({ ForceRotate: 1 });
  const first = cluster().rootRotation;
  await update({ ForceRotate: 1 });
  expect(cluster().rootRotation).toEqual(first);
  await update({ ForceRotate: 2 });
  expect(cluster().rootRotation).not.toEqual(first);
  const { certificatePem, keyPem } = world.authority;
  await update({ SigningCACert: certificatePem, SigningCAKey: keyPem });
  expect(cluster().rootRotation).toBeUndefined();
  expect(cluster().authority).toEqual(world.authority);
  expect(revealed(cluster().spec, "PRIVATE KEY")).toEqual([]);
});

test("a root of the user takes over, and can be followed by another", async () => {
  const own = await createRoot();
  await update({ SigningCACert: own.certificatePem, SigningCAKey: own.keyPem });
  expect(cluster().rootRotation).toMatchObject(own);
  await finish();
  await update({ ForceRotate: 1 });
  await finish();
  expect(new x509.X509Certificate(await renew()).issuer).toContain("CN=skep-ca");
});

test("an external authority signs, and certifies the root that follows it", async () => {
  const { keyPem, certificatePem: SigningCACert } = await createRoot();
  const root = { keyPem, certificatePem: SigningCACert };
  await expect(update({ SigningCACert })).rejects.toThrow("there must be an external CA");
  const URL = await serveCfssl(root);
  const ExternalCAs = [{ Protocol: "cfssl" as const, URL, CACert: SigningCACert }];
  await update({ SigningCACert, ExternalCAs });
  expect(cluster().rootRotation?.keyPem).toBe("");
  const issued = await renew();
  expect(readNodeCertificate(issued)).toMatchObject({ nodeId: NODE, clusterId: world.clusterId });
  expect(new x509.X509Certificate(issued).issuer).toBe("CN=Example Root");
  await finish();
  await expect(update({ ExternalCAs: [] })).rejects.toThrow("there must be an external CA");
  const { certificatePem } = await createRoot({ name: "CN=Third" });
  const another = [...ExternalCAs, { ...ExternalCAs[0], CACert: certificatePem }];
  await expect(update({ SigningCACert: certificatePem, ExternalCAs: another })).rejects.toThrow(
    "rotating from one external CA to a different external CA is not supported",
  );
  await update({ ForceRotate: 1 });
  await finish();
  expect(new x509.X509Certificate(await renew()).issuer).toContain("CN=skep-ca");
});

test("an authority with another key, or none that answers, is named", async () => {
  const URL = await serveCfssl(await createRoot());
  await update({ ExternalCAs: [{ Protocol: "cfssl", URL }] });
  await expect(renew()).rejects.toThrow(`no external CA signed the certificate (${URL}: `);
  const plain = [{ Protocol: "cfssl" as const, URL: "http://localhost/" }];
  await expect(update({ ExternalCAs: plain })).rejects.toThrow("must begin with https://");
});

test("a refusal in plain text is quoted", async () => {
  const URL = await serveCfssl(cluster().authority, "this client\nis not allowed\n");
  await update({ ExternalCAs: [{ Protocol: "cfssl", URL }] });
  await expect(renew()).rejects.toThrow(`${URL}: status 403: this client is not allowed)`);
});

test("a server that never answers does not hold up the next one", async () => {
  const root = await createRoot();
  const silent = createTcpServer((socket) => onTestFinished(() => void socket.destroy()));
  await once(silent.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void silent.close());
  const { port } = silent.address() as AddressInfo;
  const urls = [`https://127.0.0.1:${port}/`, await serveCfssl(root)];
  const CACert = root.certificatePem;
  const ExternalCAs = urls.map((URL) => ({ Protocol: "cfssl" as const, URL, CACert }));
  await update({ SigningCACert: CACert, ExternalCAs });
  expect(new x509.X509Certificate(await renew()).issuer).toBe("CN=Example Root");
});

test("hosts of earlier releases are named", async () => {
  const node = sampleNode({ id: "old-host" });
  await store.update((tx) => tx.apply({ kind: "create-node", node }));
  await expect(update({ ForceRotate: 1 })).rejects.toThrow("update or remove old-host first");
});
