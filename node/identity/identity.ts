/**
 * The identity of a node: private key, a certificate with node id, role and cluster id, and the
 * root certificate. Created by `swarm init` or obtained with a join token, stored in the data
 * folder and renewed well before it expires.
 */
import { swarmLocked } from "../../manager/api/core/not-a-manager.js";
import type { LockableIdentity } from "../../manager/certificates/autolock/autolock.js";
import {
  createAuthority,
  createCertificateRequest,
  issueCertificate,
  NODE_CERTIFICATE_LIFETIME_MS,
} from "../../manager/certificates/ca/authority.js";
import { parseJoinToken } from "../../manager/certificates/ca/core/join-token.js";
import { rootDigest } from "../../manager/certificates/ca/join-tokens.js";
import { tlsInfo } from "../../manager/certificates/ca/tls-info.js";
import { pause } from "../../shared/async/signals.js";
import type { TLSInfo } from "../../shared/docker-api/tls-info.js";
import {
  FailedPreconditionError,
  PermissionDeniedError,
  UnavailableError,
} from "../../shared/errors/cluster-error.js";
import type { Authority } from "../../shared/model/cluster.js";
import { type ClusterId, newId, type NodeId } from "../../shared/model/ids.js";
import type { Availability } from "../../shared/model/node.js";
import type { TrustedRoots } from "../../shared/model/trusted-roots.js";
import type { Clock } from "../../shared/ports/clock.js";
import type { Logger } from "../../shared/ports/logger.js";
import type { Random } from "../../shared/ports/random.js";
import { GET_ROOT, ISSUE, type IssueRequest, type IssueResponse } from "../../shared/rpc/ca-rpc.js";
import type { ClientTrust } from "../../shared/rpc/credentials.js";
import { RpcClient } from "../../shared/rpc/rpc-client.js";
import { RemoteError } from "../../shared/rpc/rpc-error.js";
import {
  type CertifiedNode,
  type IdentitySource,
  readNodeCertificate,
  type TlsIdentity,
} from "../../shared/rpc/tls-identity.js";
import { type LockedIdentity, readIdentity, writeIdentity } from "../data-folder/identity-files.js";
import { issuerOf, leadsTo } from "./certificate-chain.js";

/**
 * Renewal happens at a random point between these fractions of the certificate's lifetime, to
 * spread the load.
 */
const RENEW_FROM_PERCENT = 50;
const RENEW_UNTIL_PERCENT = 80;
/**
 * Polled rather than scheduled: the wall clock jumps, and stands still while the host is suspended.
 */
const CHECK_PERIOD_MS = 60_000;

/**
 * The share of a call's timeout for fetching the root certificate, which is where a wrong address shows.
 * At first 3 s: the connection and one retransmitted SYN (after 1 s).
 */
const GET_ROOT_TIMEOUT_PERCENT = 60;

/** Requests a renewal over a connection authenticated with the current certificate. */
export type RequestRenewal = (request: IssueRequest) => Promise<IssueResponse>;

export class NodeIdentity implements IdentitySource, LockableIdentity {
  readonly #dataDir: string;
  readonly #listeners = new Set<() => void>();
  #current: TlsIdentity | LockedIdentity;
  #node: CertifiedNode;
  #unlockKeys: readonly string[];
  /** Each write of the files waits for the one before it. */
  #lastWrite: Promise<void> = Promise.resolve();

  /**
   * @param unlockKeys with which its private key is locked on disk.
   * @throws UnauthenticatedError the certificate is not a node certificate.
   */
  constructor(
    dataDir: string,
    current: TlsIdentity | LockedIdentity,
    unlockKeys: readonly string[] = [],
  ) {
    this.#dataDir = dataDir;
    this.#current = current;
    this.#unlockKeys = unlockKeys;
    this.#node = readNodeCertificate(current.certificatePem);
  }

  /** @throws NotAManagerError the private key is locked: no manager can be called. */
  get current(): TlsIdentity {
    if (this.#current.keyPem === undefined) throw swarmLocked();
    return this.#current;
  }

  get rootPem(): string {
    return this.#current.rootPem;
  }

  /** Whether the private key cannot be read without the unlock key. */
  get isLocked(): boolean {
    return this.#current.keyPem === undefined;
  }

  /** Returns this identity without its private key, as a locked manager has it. */
  withoutKey(): NodeIdentity {
    const { certificatePem, rootPem } = this.#current;
    return new NodeIdentity(this.#dataDir, { certificatePem, rootPem });
  }

  get unlockKeys(): readonly string[] {
    return this.#unlockKeys;
  }

  async lock(unlockKeys: readonly string[]): Promise<void> {
    if (unlockKeys.join() === this.#unlockKeys.join()) return;
    await this.#write(() => ({ identity: this.current, unlockKeys }));
  }

  /** Subject and validity of the current certificate. */
  get node(): CertifiedNode {
    return this.#node;
  }

  /** The certificate as the managers see it. */
  get tls(): TLSInfo {
    const { certificatePem, rootPem } = this.#current;
    return tlsInfo(rootPem, issuerOf(certificatePem) ?? rootPem);
  }

  /**
   * Whether this root has issued the node's certificate. Who signed the root itself does not
   * matter.
   */
  isIssuedBy(rootPem: string): boolean {
    return tlsInfo(rootPem, rootPem).CertIssuerPublicKey === this.tls.CertIssuerPublicKey;
  }

  follows({ issuerPem, rootPem }: TrustedRoots): boolean {
    return this.rootPem === rootPem && this.isIssuedBy(issuerPem);
  }

  /**
   * Makes `rootPem` the only root that the node trusts.
   * @throws FailedPreconditionError the root does not accept the node's own certificate.
   */
  async trustRoot(rootPem: string): Promise<void> {
    await this.#write(() => {
      const { current: identity, unlockKeys } = this;
      checkTrusted(identity.certificatePem, rootPem);
      return { identity: { ...identity, rootPem }, unlockKeys };
    });
    for (const listener of this.#listeners) listener();
  }

  onRenewed(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Obtains a new key and certificate, stores them, then uses them. The new certificate has the
   * node's current role.
   */
  async renew(requestRenewal: RequestRenewal): Promise<void> {
    const { keyPem, csrPem } = await createCertificateRequest();
    const { certificatePem, unlockKey } = await requestRenewal({ csrPem });
    const node = readNodeCertificate(certificatePem);
    await this.#write(() => {
      const { rootPem } = this.#current;
      // A manager that lags behind may still issue from a root that was replaced.
      checkTrusted(certificatePem, rootPem);
      const identity = { keyPem, certificatePem, rootPem };
      if (node.role === "worker") return { identity, unlockKeys: [] };
      // A manager's other files may still have the former unlock key: `Autolock` changes them all.
      const isNew = this.#unlockKeys.length === 0 && unlockKey !== undefined;
      return { identity, unlockKeys: isNew ? [unlockKey] : this.#unlockKeys };
    });
    this.#node = node;
    for (const listener of this.#listeners) listener();
  }

  #write(
    next: () => { readonly identity: TlsIdentity; readonly unlockKeys: readonly string[] },
  ): Promise<void> {
    const written = this.#lastWrite.then(async () => {
      const { identity, unlockKeys } = next();
      await writeIdentity(this.#dataDir, identity, unlockKeys);
      this.#current = identity;
      this.#unlockKeys = unlockKeys;
    });
    this.#lastWrite = written.catch(() => undefined);
    return written;
  }

  /** Renews the certificate periodically until aborted. A failure is retried at the next check. */
  async renewPeriodically(options: {
    readonly requestRenewal: RequestRenewal;
    readonly clock: Clock;
    readonly random: Random;
    readonly logger: Logger;
    readonly signal: AbortSignal;
  }): Promise<void> {
    const { requestRenewal, clock, random, logger, signal } = options;
    let renewed = this.#node;
    let dueWallMs = renewalTime(renewed, random);
    while (!signal.aborted) {
      // The certificate may have been renewed meanwhile for another role or root, with a shorter
      // life.
      if (this.#node !== renewed) dueWallMs = renewalTime(this.#node, random);
      renewed = this.#node;
      const nowWallMs = clock.wallMs();
      // A certificate that is not valid yet was issued while a clock was ahead. Managers reject it.
      if (nowWallMs >= dueWallMs || nowWallMs < this.#node.validFromMs) {
        try {
          await this.renew(requestRenewal);
          logger.info({ validUntilMs: this.#node.validUntilMs }, "certificate renewed");
        } catch (error) {
          const leftMs = this.#node.validUntilMs - clock.wallMs();
          logger.warn({ error, leftMs }, "certificate renewal failed; retrying");
        }
      }
      // An abort ends the loop through its condition.
      await pause(clock, CHECK_PERIOD_MS, signal);
    }
  }
}

/** @throws FailedPreconditionError */
function checkTrusted(certificatePem: string, rootPem: string): void {
  if (leadsTo(certificatePem, rootPem)) return;
  throw new FailedPreconditionError("the root certificate has not issued that of this node");
}

/** Picks a random time on the wall clock, in milliseconds, at which to renew the certificate. */
function renewalTime(node: CertifiedNode, random: Random): number {
  const lifeMs = node.validUntilMs - node.validFromMs;
  const spread = RENEW_UNTIL_PERCENT - RENEW_FROM_PERCENT;
  return (
    node.validFromMs + (lifeMs * (RENEW_FROM_PERCENT + random.below(spread * 100) / 100)) / 100
  );
}

/**
 * Undefined where this host is not in a cluster.
 * @param unlockKey for a locked manager; without the right one the identity stays locked.
 * @throws FailedPreconditionError the files are damaged.
 */
export async function loadIdentity(
  dataDir: string,
  unlockKey?: string,
): Promise<NodeIdentity | undefined> {
  const identity = await readIdentity(dataDir, unlockKey);
  return identity && new NodeIdentity(dataDir, identity);
}

/**
 * Creates a new cluster's root certificate and the certificate of its first manager. The caller
 * stores the root's key in the cluster state.
 */
export async function initIdentity(options: {
  readonly dataDir: string;
  /** The user's own, with its key. */
  readonly root?: Authority | undefined;
  /** The unlock key, if autolock is on. */
  readonly unlockKey?: string | undefined;
  readonly clock: Clock;
  readonly random: Random;
}): Promise<{ readonly identity: NodeIdentity; readonly authority: Authority }> {
  const { clock, random } = options;
  const clusterId = newId<ClusterId>(random);
  const nowWallMs = clock.wallMs();
  const authority = options.root ?? (await createAuthority(clusterId, nowWallMs));
  const identity = await issueFirstCertificate({ ...options, authority, clusterId });
  return { identity, authority };
}

/**
 * Issues the first manager's certificate, for a new or restored cluster, directly with the root's
 * key.
 */
export async function issueFirstCertificate(options: {
  readonly dataDir: string;
  readonly authority: Authority;
  readonly clusterId: ClusterId;
  /** The unlock key, if autolock is on. */
  readonly unlockKey?: string | undefined;
  readonly clock: Clock;
  readonly random: Random;
}): Promise<NodeIdentity> {
  const { authority, clock, clusterId, dataDir, random, unlockKey } = options;
  const nodeId = newId<NodeId>(random);
  const nowWallMs = clock.wallMs();
  const { keyPem, csrPem } = await createCertificateRequest();
  const certificatePem = await issueCertificate(authority, csrPem, {
    subject: { nodeId, role: "manager", clusterId },
    nowWallMs,
    lifeMs: NODE_CERTIFICATE_LIFETIME_MS,
  });
  const files = { keyPem, certificatePem, rootPem: authority.certificatePem };
  return await storeIdentity(dataDir, files, unlockKey);
}

export interface JoinOptions {
  /** `host:port` of any manager. */
  readonly address: string;
  readonly token: string;
  readonly dataDir: string;
  readonly availability: Availability;
  /** Nodes that this host replaces, by id or hostname. */
  readonly replaces?: readonly string[];
  /** Attempts with the same certificate request get the same node. Default: a new request. */
  readonly certificateRequest?: { readonly keyPem: string; readonly csrPem: string };
  readonly callTimeoutMs: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Obtains a certificate with a join token. The manager's root certificate is verified against the
 * digest in the token before the secret is sent.
 * @throws InvalidArgumentError the token is malformed.
 * @throws PermissionDeniedError the manager belongs to another cluster.
 * @throws RemoteError the manager refused the token.
 * @throws UnavailableError the manager cannot be reached.
 */
export async function joinCluster(options: JoinOptions): Promise<NodeIdentity> {
  const { token, dataDir, availability, replaces = [], signal } = options;
  const { digest } = parseJoinToken(token);
  const timeoutMs = Math.round((options.callTimeoutMs * GET_ROOT_TIMEOUT_PERCENT) / 100);
  const { certificatePem: rootPem } = await callManager(options, { kind: "unverified" }, (client) =>
    client.call(GET_ROOT, {}, { signal, timeoutMs }),
  );
  if (rootDigest(rootPem) !== digest) {
    throw new PermissionDeniedError(
      `the manager at ${options.address} belongs to another cluster than the join token: the digest of its root certificate does not match`,
    );
  }
  const { keyPem, csrPem } = options.certificateRequest ?? (await createCertificateRequest());
  const request = replaces.length === 0 ? {} : { replaces: replaces.join() };
  const issued = await callManager(options, { kind: "root", rootPem }, (client) =>
    client.call(ISSUE, { ...request, csrPem, token, availability }, { signal }),
  );
  const { certificatePem, unlockKey } = issued;
  return await storeIdentity(dataDir, { keyPem, certificatePem, rootPem }, unlockKey);
}

/** @throws UnauthenticatedError the certificate is not a node certificate. */
async function storeIdentity(
  dataDir: string,
  files: TlsIdentity,
  unlockKey: string | undefined,
): Promise<NodeIdentity> {
  const unlockKeys = unlockKey === undefined ? [] : [unlockKey];
  const identity = new NodeIdentity(dataDir, files, unlockKeys);
  await writeIdentity(dataDir, files, unlockKeys);
  return identity;
}

async function callManager<Response>(
  { address, callTimeoutMs, clock }: JoinOptions,
  trust: ClientTrust,
  call: (client: RpcClient) => Promise<Response>,
): Promise<Response> {
  const client = new RpcClient({ address, trust, clock, callTimeoutMs });
  try {
    return await call(client);
  } catch (cause) {
    if (!(cause instanceof RemoteError) || cause.code !== "unavailable") throw cause;
    throw new UnavailableError(`cannot join through ${cause.message}`, { cause });
  } finally {
    client.close();
  }
}
