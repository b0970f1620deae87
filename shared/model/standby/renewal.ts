/** What a primary and a grantor tell each other about the leases of copies. */

export interface Revocation {
  readonly leaseId: string;
  /** The id of the operation. Once that has ended, it never revokes a lease again. */
  readonly revokedBy: string;
}

export interface RenewRequest {
  readonly leaseIds: readonly string[];
  /**
   * The revocations that the primary has learned from its standby. It has closed their gates since, and
   * ignores the answers to its earlier requests. So no grant from before such a revocation is in use.
   */
  readonly surrendered: readonly Revocation[];
}

export interface RenewResponse {
  readonly grantedIds: readonly string[];
  readonly revoked: readonly Revocation[];
}

export const NO_GRANTS: RenewResponse = { grantedIds: [], revoked: [] };
