/**
 * The certificate authority service: returns the root certificate, issues certificates for join
 * tokens, and renews them. Hosts that join have no certificate yet, so its methods are open to all
 * callers; every request is authenticated here, and each rejection has its own message.
 */
import { createHash } from "node:crypto";

import { NS_PER_MS } from "../../../shared/core/time.js";
import type { CAConfig } from "../../../shared/docker-api/swarm-spec.js";
import type { TLSInfo } from "../../../shared/docker-api/tls-info.js";
import {
  FailedPreconditionError,
  NotFoundError,
  UnauthenticatedError,
  UnavailableError,
} from "../../../shared/errors/cluster-error.js";
import type { Cluster } from "../../../shared/model/cluster.js";
import { newId, type NodeId } from "../../../shared/model/ids.js";
import {
  effectiveRole,
  type Node,
  type NodeRole,
  REPLACES_LABEL,
} from "../../../shared/model/node.js";
import type { Clock } from "../../../shared/ports/clock.js";
import type { Logger } from "../../../shared/ports/logger.js";
import type { Random } from "../../../shared/ports/random.js";
import {
  GET_ROOT,
  type GetRootResponse,
  ISSUE,
  type IssueRequest,
  type IssueResponse,
} from "../../../shared/rpc/ca-rpc.js";
import type { Caller } from "../../../shared/rpc/caller.js";
import type { RpcServer } from "../../../shared/rpc/rpc-server.js";
import type { CertifiedNode, TlsIdentity } from "../../../shared/rpc/tls-identity.js";
import type { StoreReader, StoreWriter, UpdateOptions } from "../../store/store-access.js";
import {
  type ClientSubject,
  issueClientCertificate,
  type IssuedCertificate,
} from "./api-certificates.js";
import {
  type CertificateSubject,
  issueCertificate,
  MIN_CERTIFICATE_LIFETIME_MS,
  NODE_CERTIFICATE_LIFETIME_MS,
} from "./authority.js";
import { externalUrls, issuingRoot } from "./core/root-rotation.js";
import { issueExternally } from "./external-ca.js";
import { roleOfToken } from "./join-tokens.js";
import { planRootChange, type RootChange } from "./plan-root-change.js";
import { clusterTlsInfo } from "./tls-info.js";

export interface IssuerOptions {
  readonly store: StoreReader & StoreWriter;
  /** Presented to an external authority. */
  readonly identity: { readonly current: TlsIdentity };
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

export class Issuer {
  readonly #store: StoreReader & StoreWriter;
  readonly #identity: IssuerOptions["identity"];
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #logger: Logger;

  constructor(options: IssuerOptions) {
    this.#store = options.store;
    this.#identity = options.identity;
    this.#clock = options.clock;
    this.#random = options.random;
    this.#logger = options.logger;
  }

  serveOn(server: Pick<RpcServer, "unary">): void {
    server.unary(GET_ROOT, () => this.#root());
    server.unary(ISSUE, (request, caller) => this.#issue(request, caller));
  }

  /**
   * Issues a new certificate for the node with its current role.
   * @throws NotFoundError the node was removed.
   */
  async renew(request: IssueRequest, { nodeId }: CertifiedNode): Promise<IssueResponse> {
    const cluster = this.#cluster();
    const node = this.#store.committed.node(nodeId);
    if (node === undefined) throw new NotFoundError("node", nodeId);
    const subject = { nodeId, role: effectiveRole(node), clusterId: cluster.id };
    const certificatePem = await this.#certify(cluster, request.csrPem, subject);
    return { nodeId, role: subject.role, certificatePem, ...unlockKeyFor(subject.role, cluster) };
  }

  /**
   * What an update of the swarm does to its root certificate.
   * @throws InvalidArgumentError, FailedPreconditionError, UnavailableError
   */
  planRootChange(sent: CAConfig): Promise<RootChange> {
    const view = this.#store.committed;
    const nowWallMs = this.#clock.wallMs();
    return planRootChange(sent, { view, identity: this.#identity, nowWallMs });
  }

  /** @throws InvalidArgumentError the request is malformed; FailedPreconditionError */
  certifyClient(
    cluster: Cluster,
    csrPem: string,
    subject: ClientSubject,
  ): Promise<IssuedCertificate> {
    return issueClientCertificate(cluster, csrPem, subject);
  }

  /** The roots of this cluster, as Docker's API shows them. */
  tlsInfo(cluster: Cluster): TLSInfo {
    return clusterTlsInfo(cluster);
  }

  // oxlint-disable-next-line typescript/require-await -- errors must reject the promise
  async #root(): Promise<GetRootResponse> {
    return { certificatePem: this.#cluster().authority.certificatePem };
  }

  #issue(request: IssueRequest, caller: Caller): Promise<IssueResponse> {
    if (request.token !== undefined) return this.#join(request, request.token, caller.address);
    if (caller.node !== undefined) return this.renew(request, caller.node);
    throw new UnauthenticatedError(
      "a certificate request needs a join token or a valid node certificate",
    );
  }

  /** A request that is repeated after an election gets the node that it has created before. */
  async #join(request: IssueRequest, token: string, address: string): Promise<IssueResponse> {
    const cluster = this.#cluster();
    const role = roleOfToken(cluster, token);
    const certify = (nodeId: NodeId): Promise<string> =>
      this.#certify(cluster, request.csrPem, { nodeId, role, clusterId: cluster.id });
    const id = newId<NodeId>(this.#random);
    // The certificate is issued before the write, so that a request that cannot be certified leaves
    // no node behind.
    let certificatePem = await certify(id);
    const nodeId = await this.#store.update(
      (tx) => {
        // Checked again on the speculative head: the token may have been rotated while the
        // certificate was created, and so may the root.
        const present = requireCluster(tx.view.cluster());
        roleOfToken(present, token);
        if (issuingRoot(present).certificatePem !== issuingRoot(cluster).certificatePem)
          throw new UnavailableError("the root certificate is being replaced; try again");
        const spec = {
          Name: "",
          Labels: request.replaces ? { [REPLACES_LABEL]: request.replaces } : {},
          Role: role,
          Availability: request.availability ?? "active",
        };
        const status = { state: "unknown", message: "", address } as const;
        const times = { createdAtMs: tx.atMs, updatedAtMs: tx.atMs };
        const node: Node = { id, version: 0, ...times, spec, status };
        tx.apply({ kind: "create-node", node });
        return id;
      },
      oncePerKey(request, role),
    );
    if (nodeId !== id) certificatePem = await certify(nodeId);
    this.#logger.info({ nodeId, role, address }, "node joined");
    return { nodeId, role, certificatePem, ...unlockKeyFor(role, cluster) };
  }

  /** An external authority takes precedence over a key that the cluster has, as in Docker Swarm. */
  #certify(cluster: Cluster, csrPem: string, subject: CertificateSubject): Promise<string> {
    const root = issuingRoot(cluster);
    const urls = externalUrls(cluster, root.certificatePem);
    if (urls.length > 0) {
      const ca = { urls, root, identity: this.#identity.current };
      return issueExternally(ca, csrPem, subject);
    }
    const nowWallMs = this.#clock.wallMs();
    const lifeMs = certificateLifetimeMs(cluster);
    return issueCertificate(root, csrPem, { subject, nowWallMs, lifeMs });
  }

  #cluster(): Cluster {
    return requireCluster(this.#store.committed.cluster());
  }
}

/** A host creates a new key for each join, so its certificate request identifies the join. */
function oncePerKey({ csrPem }: IssueRequest, role: NodeRole): UpdateOptions<NodeId> {
  const digest = createHash("sha256").update(csrPem).digest("hex");
  return { requestId: `join-${role}/${digest}`, replay: ({ objectId }) => objectId as NodeId };
}

/** Only managers lock their files. */
function unlockKeyFor(role: NodeRole, { unlockKey }: Cluster): Pick<IssueResponse, "unlockKey"> {
  return role === "manager" && unlockKey !== undefined ? { unlockKey } : {};
}

export function certificateLifetimeMs(cluster: Cluster): number {
  const expiry = cluster.spec.CAConfig?.NodeCertExpiry;
  if (expiry === undefined || expiry === 0) return NODE_CERTIFICATE_LIFETIME_MS;
  return Math.max(MIN_CERTIFICATE_LIFETIME_MS, expiry / NS_PER_MS);
}

function requireCluster(cluster: Cluster | undefined): Cluster {
  if (cluster === undefined)
    throw new FailedPreconditionError("the cluster has not been created yet");
  return cluster;
}
