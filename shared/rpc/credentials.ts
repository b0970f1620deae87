/**
 * gRPC credentials: mutual TLS, version 1.3 only, without a plaintext option.
 *
 * Servers are authenticated by their certificate (this cluster's root, role manager), not by name:
 * managers are dialled by address, and addresses can be reassigned. A peer of any role is
 * authenticated by the node id in its certificate.
 */
import { getFips } from "node:crypto";
import {
  createSecureContext,
  type PeerCertificate,
  type SecureContext,
  type SecureContextOptions,
} from "node:tls";

import { type ChannelCredentials, credentials, ServerCredentials } from "@grpc/grpc-js";

import { UnauthenticatedError } from "../errors/cluster-error.js";
import type { ClusterId, NodeId } from "../model/ids.js";
import { certifiedPeer } from "./caller.js";
import { type IdentitySource, readNodeCertificate, type TlsIdentity } from "./tls-identity.js";

/**
 * A client sends a key for the first group only. Where the host's settings of OpenSSL put P-384 first,
 * a handshake takes three times as long. OpenSSL 3.5 has the group that withstands quantum computers.
 * It sends a key for each group with a star, so a server without that group does not ask for another key.
 */
const FAST_GROUPS = "X25519:P-256:P-384:P-521";
const HAS_ML_KEM = process.versions.openssl.localeCompare("3.5", "en", { numeric: true }) >= 0;

/** In FIPS mode the host's settings choose the groups. */
const PROTOCOL: SecureContextOptions = {
  minVersion: "TLSv1.3",
  ...(getFips() === 0 && {
    ecdhCurve: HAS_ML_KEM ? `*X25519MLKEM768:*${FAST_GROUPS}` : FAST_GROUPS,
  }),
};

/** SNI requires a name instead of an address. It also tells the server for which role a client looks. */
export const SERVER_NAMES = { manager: "manager.skep", peer: "peer.skep" } as const;

/** How a client verifies the server, and the certificate that it presents. */
export type ClientTrust =
  /** A node of the cluster: presents its certificate and verifies managers against the root. */
  | { readonly kind: "member"; readonly identity: IdentitySource }
  /** A node of the cluster that calls one other node, which may be a worker. */
  | { readonly kind: "peer"; readonly identity: IdentitySource; readonly nodeId: NodeId }
  /** A joining host that has the root certificate, but no certificate of its own. */
  | { readonly kind: "root"; readonly rootPem: string }
  /**
   * A joining host without the root certificate: it must verify the response against the digest in
   * its join token.
   */
  | { readonly kind: "unverified" };

export function clientCredentials(trust: ClientTrust): ChannelCredentials {
  switch (trust.kind) {
    case "member":
      return channelCredentials(nodeTls(trust.identity.current));
    case "peer":
      return channelCredentials(peerTls(trust.identity.current, trust.nodeId));
    case "root":
      return channelCredentials(managerTls(trust.rootPem, {}));
    case "unverified":
      return credentials.createFromSecureContext(createSecureContext(PROTOCOL), {
        rejectUnauthorized: false,
      });
  }
}

/** How a client connects to a server. */
interface ClientTls {
  readonly checkServerIdentity: (name: string, certificate: PeerCertificate) => Error | undefined;
  readonly secureContext: SecureContext;
}

/** Cached, because parsing keys and certificates costs more than the handshake itself. */
const tlsByIdentity = new WeakMap<TlsIdentity, ClientTls>();

/** The options for connections of a node of the cluster to a manager. */
export function nodeTls(identity: TlsIdentity): ClientTls {
  const { rootPem, certificatePem, keyPem } = identity;
  const cached =
    tlsByIdentity.get(identity) ??
    managerTls(
      rootPem,
      { cert: certificatePem, key: keyPem },
      readNodeCertificate(certificatePem).clusterId,
    );
  tlsByIdentity.set(identity, cached);
  return cached;
}

/** The options for connections of a node of the cluster to the node with this id. */
export function peerTls(identity: TlsIdentity, nodeId: NodeId): ClientTls {
  return {
    secureContext: nodeTls(identity).secureContext,
    checkServerIdentity: (_name, certificate) => {
      try {
        const peer = certifiedPeer(certificate);
        const { clusterId } = readNodeCertificate(identity.certificatePem);
        if (peer.nodeId === nodeId && peer.clusterId === clusterId) return undefined;
        return new UnauthenticatedError(`the server is node ${peer.nodeId}, not node ${nodeId}`);
      } catch (error) {
        return error as Error;
      }
    },
  };
}

function channelCredentials({ secureContext, ...verification }: ClientTls): ChannelCredentials {
  return credentials.createFromSecureContext(secureContext, verification);
}

/** @param clusterId absent for a host that joins: the root in its token identifies the cluster. */
function managerTls(rootPem: string, own: SecureContextOptions, clusterId?: ClusterId): ClientTls {
  return {
    secureContext: createSecureContext({ ...own, ca: rootPem, ...PROTOCOL }),
    checkServerIdentity: (_name: string, certificate: PeerCertificate) => {
      try {
        const node = certifiedPeer(certificate);
        const isOurs = clusterId === undefined || node.clusterId === clusterId;
        if (isOurs && node.role === "manager") return undefined;
        return new UnauthenticatedError(
          `the server is a ${node.role} of cluster ${node.clusterId}, not a manager of ${clusterId ?? "the one to join"}`,
        );
      } catch (error) {
        return error as Error;
      }
    },
  };
}

/**
 * Server credentials: presents the current certificate to every new connection and requests one
 * from the client. A client without one is accepted as unauthenticated, because a joining host has
 * none; each method declares whether that is sufficient.
 */
export class NodeServerCredentials extends ServerCredentials {
  readonly #unsubscribe: () => void;

  constructor(identity: IdentitySource, serves: "all" | "peers") {
    super(
      {
        requestCert: true,
        rejectUnauthorized: false,
        ...PROTOCOL,
        ...(serves === "peers" && { SNICallback: refuseManagerCalls }),
      },
      secureContextOptions(identity.current),
    );
    this.#unsubscribe = identity.onRenewed(() => {
      this.updateSecureContextOptions(secureContextOptions(identity.current));
    });
  }

  _equals(other: ServerCredentials): boolean {
    return this === other;
  }

  close(): void {
    this.#unsubscribe();
  }
}

/**
 * A host may have a manager's certificate and run no manager, such as just after its demotion. Its clients must
 * fail to connect, and try the next manager. They would take an unknown method for a sign of an earlier release.
 */
function refuseManagerCalls(name: string, done: (error: Error | null) => void): void {
  done(name === SERVER_NAMES.manager ? new Error("this host runs no manager") : null);
}

/** The options for connections of others to this node. */
export function secureContextOptions(identity: TlsIdentity): SecureContextOptions {
  return {
    ca: identity.rootPem,
    cert: identity.certificatePem,
    key: identity.keyPem,
    ...PROTOCOL,
  };
}
