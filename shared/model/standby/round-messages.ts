/** What a primary and a receiver tell each other in a round. The primary makes all calls. */
import type { MomentVolume } from "./moment.js";

/** The age of the moment counts from the arrival of this request. It ends the set's earlier round. */
export interface BeginRequest {
  readonly setName: string;
}

export interface BeginResponse {
  readonly roundId: string;
  /** The volumes of the set in the receiver's assignments, which may be behind or ahead of the primary's. */
  readonly volumes: readonly AcceptedVolume[];
}

export interface AcceptedVolume {
  readonly key: string;
  readonly copyId: string;
  /** The durable snapshots that the receiver has of the volume, also those of other copies. */
  readonly snapshotIds: readonly string[];
  /** A moment of the receiver has this copy. Otherwise the copy needs a first transfer. */
  readonly isInMoment: boolean;
}

/** It ends an earlier transfer of the volume. */
export interface OfferRequest {
  readonly key: string;
  readonly copyId: string;
  readonly snapshotId: string;
  /** Absent if the transfer has all content. */
  readonly parentId?: string;
}

export interface OfferResponse {
  readonly transferId: string;
}

/** The receiver answers when the transfer ends, or after a second. It gives up a transfer that is no longer polled. */
export interface PollRequest {
  readonly transferId: string;
}

/** Any other failure of the transfer is the error of the call. */
export interface PollResponse {
  /** How much has arrived. */
  readonly bytes: number;
  /** The receiver waits for the connection, and not for its disk. */
  readonly awaitsBytes: boolean;
  readonly isDurable: boolean;
  /** The difference cannot be applied, so the primary must send all content. */
  readonly refusesParent: boolean;
}

export interface CommitRequest {
  readonly setName: string;
  readonly roundId: string;
  readonly volumes: readonly MomentVolume[];
  /** An operation is about to clone these snapshots, so they must outlast the next rounds. */
  readonly isOrdered: boolean;
}

/** The moment is durable. */
export interface CommitResponse {
  readonly ageMs: number;
}
