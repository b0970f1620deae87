/**
 * Where a host finds its cluster without a user (`skepd --join-from`): a file or folder, a URL, or a
 * program that reads and writes a parameter store.
 */
import type { NodeRole } from "../../../shared/model/node.js";

/** All methods throw UnavailableError with a reason for the user. */
export interface JoinSource {
  /** The name for messages, which contains no secrets. */
  readonly name: string;
  /** The join document for this role; undefined while there is none. */
  read(role: NodeRole, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** Whether the other methods can be used. */
  isWritable(): Promise<boolean>;
  /**
   * Chooses the host that creates the cluster. The first call with any id decides for ever, also
   * among concurrent ones.
   * @returns the chosen id; undefined while no new cluster is permitted.
   */
  claim(id: string, signal: AbortSignal): Promise<string | undefined>;
  write(role: NodeRole, document: string, signal: AbortSignal): Promise<void>;
}
