/** The roots of the cluster, as the managers send them to each node. */
export interface TrustedRoots {
  /** The root to be trusted. */
  readonly rootPem: string;
  /** The issuer of the node's certificate. It differs from the root only during a rotation. */
  readonly issuerPem: string;
  /** The time over which the nodes spread their renewals. */
  readonly spreadMs: number;
}
