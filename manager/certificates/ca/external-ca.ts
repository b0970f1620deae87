/**
 * An external certificate authority, which keeps the key of the root to itself. It signs requests by
 * CFSSL's API (`POST /api/v1/cfssl/sign`), and recognizes managers by their certificates.
 */
import "reflect-metadata"; // @peculiar/x509 does not load without it

import { createPublicKey, type webcrypto, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { request } from "node:https";

import * as x509 from "@peculiar/x509";

import { UnavailableError } from "../../../shared/errors/cluster-error.js";
import { authorityText } from "../../../shared/model/authority-text.js";
import type { Authority } from "../../../shared/model/cluster.js";
import { readNodeCertificate, type TlsIdentity } from "../../../shared/rpc/tls-identity.js";
import { type CertificateSubject, issuerChain, requestedKey } from "./authority.js";
import { openSigner } from "./signer.js";

/** Each URL gets this time, which is shorter than the timeout of the call for a certificate. */
const TIMEOUT_MS = 4_000;
/** A server that is silent for this long no longer holds up the next one. */
const NEXT_URL_MS = 1_000;
/** The profile that Docker Swarm names for a root. CFSSL uses its default if it has none of this name. */
const ROOT_PROFILE = "CA";
const MAX_ANSWER_BYTES = 256 * 1_024;
const BASIC_CONSTRAINTS = "2.5.29.19";

export interface ExternalCa {
  /** Tried in this order. */
  readonly urls: readonly string[];
  /** The root, against whose certificate those of the servers are verified. */
  readonly root: Authority;
  /** This manager's certificate. */
  readonly identity: Pick<TlsIdentity, "certificatePem" | "keyPem">;
}

interface SignRequest {
  readonly certificate_request: string;
  readonly profile?: string;
  readonly hosts?: readonly string[];
  readonly subject: {
    readonly CN: string;
    readonly names: readonly { readonly O?: string; readonly OU?: string }[];
  };
  readonly extensions?: readonly {
    readonly id: string;
    readonly critical: boolean;
    readonly value: string;
  }[];
}

/**
 * Like `issueCertificate`; the authority decides how long the certificate is valid.
 * @throws InvalidArgumentError see `issueCertificate`; UnavailableError
 */
export async function issueExternally(
  ca: ExternalCa,
  csrPem: string,
  subject: CertificateSubject,
): Promise<string> {
  const { nodeId, role, clusterId } = subject;
  const requested = await requestedKey(csrPem);
  const certificatePem = await sign(ca, {
    certificate_request: csrPem,
    hosts: [nodeId],
    subject: { CN: nodeId, names: [{ O: clusterId, OU: role }] },
  });
  const issued = readNodeCertificate(certificatePem);
  const key = createPublicKey({ key: Buffer.from(requested.rawData), format: "der", type: "spki" });
  const isRight =
    issued.nodeId === nodeId && issued.role === role && issued.clusterId === clusterId;
  if (!isRight || !new X509Certificate(certificatePem).publicKey.equals(key)) {
    throw new UnavailableError(
      "the external CA changed the subject or the key of a certificate: its profile must keep both",
    );
  }
  if (new x509.X509Certificate(certificatePem).getExtension(x509.BasicConstraintsExtension)?.ca) {
    throw new UnavailableError(
      `the external CA issued a CA certificate, with which the node could certify others: only its profile "${ROOT_PROFILE}" may do that, and not the default one`,
    );
  }
  return certificatePem + issuerChain(ca.root);
}

/**
 * Certifies the next root by the external one.
 * @param next with its key
 * @throws UnavailableError
 */
export async function crossSignExternally(ca: ExternalCa, next: Authority): Promise<string> {
  const { certificate, signingAlgorithm, signingKey } = await openSigner(next);
  const publicKey: unknown = await certificate.publicKey.export();
  const csr = await x509.Pkcs10CertificateRequestGenerator.create({
    name: certificate.subjectName,
    keys: { privateKey: signingKey, publicKey } as webcrypto.CryptoKeyPair,
    signingAlgorithm,
  });
  const constraints = new x509.BasicConstraintsExtension(true, undefined, true);
  const [name = ""] = certificate.subjectName.getField("CN");
  const signed = await sign(ca, {
    certificate_request: csr.toString("pem"),
    profile: ROOT_PROFILE,
    subject: { CN: name, names: certificate.subjectName.getField("O").map((O) => ({ O })) },
    // CFSSL ignores those of the request.
    extensions: [
      {
        id: BASIC_CONSTRAINTS,
        critical: true,
        value: Buffer.from(constraints.value).toString("hex"),
      },
    ],
  });
  const crossed = new X509Certificate(signed);
  if (crossed.ca && crossed.subject === new X509Certificate(next.certificatePem).subject)
    return signed;
  throw new UnavailableError(
    `the external CA did not certify the new root as a CA: its profile "${ROOT_PROFILE}" must permit CA certificates and the extension ${BASIC_CONSTRAINTS}`,
  );
}

/** @returns PEM, verified against the root @throws UnavailableError */
async function sign(ca: ExternalCa, body: SignRequest): Promise<string> {
  const attempts: Promise<string>[] = [];
  try {
    for (const url of ca.urls) {
      const attempt = signAt(url, ca, body);
      attempts.push(attempt);
      const silence = once(AbortSignal.timeout(NEXT_URL_MS), "abort").then(() => undefined);
      const pem = await Promise.race([Promise.any(attempts), attempt, silence]).catch(
        () => undefined,
      );
      if (pem !== undefined) return pem;
    }
    return await Promise.any(attempts);
  } catch (cause) {
    const failures = (cause as { errors: Error[] }).errors.map(({ message }) => message);
    throw new UnavailableError(`no external CA signed the certificate (${failures.join("; ")})`);
  }
}

/** @throws Error that names the URL */
async function signAt(url: string, ca: ExternalCa, body: SignRequest): Promise<string> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  try {
    const pem = certificateOf(await post(url, ca, JSON.stringify(body), signal));
    const { publicKey } = new X509Certificate(ca.root.certificatePem);
    if (new X509Certificate(pem).verify(publicKey)) return `${pem.trim()}\n`;
    throw new Error("it signs with the key of another root");
  } catch (cause) {
    const reason = signal.aborted ? `no answer within ${TIMEOUT_MS} ms` : (cause as Error).message;
    throw new Error(`${url}: ${reason}`, { cause });
  }
}

/** @throws Error */
function certificateOf({ status, text }: { status: number; text: string }): string {
  // CFSSL explains a refusal in JSON. A proxy in front of it may answer with text, or with a page.
  if (status !== 200 && !text.trimStart().startsWith("{")) {
    const reason = authorityText(text);
    const isReadable = reason !== "" && !reason.startsWith("<");
    throw new Error(isReadable ? `status ${status}: ${reason}` : `status ${status}`);
  }
  const answer = JSON.parse(text) as {
    readonly success?: unknown;
    readonly result?: { readonly certificate?: unknown } | null;
    readonly errors?: readonly { readonly message?: unknown }[] | null;
  };
  const pem = answer.result?.certificate;
  if (answer.success === true && typeof pem === "string") return pem;
  const messages = (answer.errors ?? []).map(({ message }) => String(message));
  throw new Error(authorityText(messages.join(", ")) || `status ${status}, and no certificate`);
}

function post(
  url: string,
  { identity, root }: ExternalCa,
  body: string,
  signal: AbortSignal,
): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    const sent = request(
      url,
      {
        method: "POST",
        headers: { "content-type": "application/json", "content-length": Buffer.byteLength(body) },
        ca: root.certificatePem,
        cert: identity.certificatePem,
        key: identity.keyPem,
        agent: false,
        signal,
      },
      (response) => {
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (chunk: string) => {
          text += chunk;
          if (text.length > MAX_ANSWER_BYTES) response.destroy(new Error("the answer is too long"));
        });
        response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
        response.on("error", reject);
      },
    );
    sent.on("error", reject);
    sent.end(body);
  });
}
