/** The cluster object: the user's spec, the certificate authority and the join tokens. */
import type { SwarmSpec } from "../docker-api/swarm-spec.js";
import type { ClientCertificate } from "./client-certificate.js";
import type { ClusterId } from "./ids.js";
import type { NetworkKey } from "./network-key.js";

export interface Cluster {
  readonly id: ClusterId;
  /** Sequence number of the store at the last change by a user. */
  readonly version: number;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly spec: SwarmSpec;
  readonly authority: Authority;
  readonly joinTokens: JoinTokens;
  /**
   * Incremented when a backup is restored or a new cluster is forced; agents reject lower epochs.
   */
  readonly epoch: number;
  /** Set when the cluster is initialized; absent: `DEFAULT_DATA_PATH`. */
  readonly dataPath?: DataPath;
  /** Absent until the first encrypted network is created. */
  readonly networkKeys?: readonly NetworkKey[];
  /** Locks the files of all managers (`shared/encryption/unlock-key.ts`). Absent without autolock. */
  readonly unlockKey?: string;
  /** No client has fetched the unlock key yet, so a manager still opens with the former key, or without one. */
  readonly unlockKeyUnseen?: boolean;
  /**
   * Set with the first router. It raises the format of the state, because an earlier release would cut
   * the routers off from tasks, and give their keys to operators.
   */
  readonly hasRouted?: boolean;
  /**
   * The next root, which already issues all certificates. Nodes keep trusting `authority` until each
   * of them has a certificate from it.
   */
  readonly rootRotation?: Authority;
  /** The certificates for the API over TCP. They are absent until the first one is issued. */
  readonly clientCertificates?: readonly ClientCertificate[];
}

/** The address pools of networks, and the VXLAN port between hosts. */
export interface DataPath {
  readonly addressPools: readonly string[];
  /** Prefix length of the subnets allocated from the pools. */
  readonly subnetBits: number;
  /** UDP. */
  readonly port: number;
}

/**
 * A range that few private networks use, with room for 4,096 networks of 253 addresses. The port is
 * VXLAN's (RFC 7348 section 8.1).
 */
export const DEFAULT_DATA_PATH: DataPath = {
  addressPools: ["10.240.0.0/12"],
  subnetBits: 24,
  port: 4789,
};

export function dataPathOf(cluster: Pick<Cluster, "dataPath"> | undefined): DataPath {
  return cluster?.dataPath ?? DEFAULT_DATA_PATH;
}

/** The root certificate and its key, which only managers have. */
export interface Authority {
  readonly certificatePem: string;
  /** Empty: an external certificate authority has it. */
  readonly keyPem: string;
  /**
   * The same subject and key, certified by the root before: nodes that only trust that one accept
   * the certificates of this one. Absent for the first root.
   */
  readonly crossSignedPem?: string;
}

/** Whole tokens, `SWMTKN-1-<digest of the root>-<secret>`. */
export interface JoinTokens {
  readonly worker: string;
  readonly manager: string;
}
