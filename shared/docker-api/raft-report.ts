/** Raft status as one manager sees it (`GET /skep/v1/swarm/raft`). An extension to Docker's API. */

export interface RaftReport {
  readonly memberId: string;
  readonly role: string;
  readonly term: number;
  readonly committedIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly log: { readonly firstIndex: number; readonly bytes: number };
  /** Absent before the first snapshot. */
  readonly snapshot?: { readonly index: number; readonly term: number };
  readonly members: readonly RaftMemberReport[];
}

export interface RaftMemberReport {
  readonly memberId: string;
  /** Empty if the cluster state has no node for this member. */
  readonly nodeId: string;
  readonly hostname: string;
  readonly address: string;
  readonly role: "leader" | "follower" | "learner";
  readonly reachability: "reachable" | "unreachable";
  /** Highest log index known to be stored durably on the member; only the leader reports it. */
  readonly match?: number;
}

/** Media type of backups. Request bodies of this type are streamed, without a size limit. */
export const BACKUP_TYPE = "application/vnd.skep.backup";

/**
 * Header of a backup's response, `true` if the state contains secrets. The response itself is not
 * encrypted, so that it can be restored without a key: encrypt it before it reaches a disk.
 */
export const BACKUP_SECRETS_HEADER = "x-skep-secrets";

export interface RaftRoutes {
  "GET /skep/v1/state": { response: { sequence: number; stateHash: string } };
  "GET /skep/v1/swarm/raft": { response: RaftReport };
  "GET /skep/v1/swarm/backup": { download: true };
}
