/**
 * What the leader has a node do with its volumes. Each order can be repeated, and names a copy by both
 * its name and its id, so a late or outdated order cannot change another copy.
 */
import type { NodeId } from "../ids.js";
import type { CopyName } from "./copy-name.js";

export type { CopyName };

/** Creates an empty volume. It is refused if another copy has the name. */
export interface CreateOrder {
  readonly kind: "create";
  readonly copy: CopyName;
  readonly labels: Readonly<Record<string, string>>;
  /** The copy is created in the node's pool. */
  readonly isPooled?: boolean;
}

/** Makes `to` equal to a copy on this or another node. It creates `to` with the labels of the original. */
export interface CopyOrder {
  readonly kind: "copy";
  readonly from: CopyName & { readonly nodeId: NodeId };
  readonly to: CopyName;
  /** `to` is created in the node's pool. */
  readonly isPooled?: boolean;
  /**
   * Absent: the original may change meanwhile. Present: this is the last pass, which compares contents and syncs
   * the disk. It fails unless the original had this hold, and no running container, from its start to its end.
   */
  readonly holdId?: string;
}

/** Gives an unused copy another name. It keeps its id and labels, needs no room, and survives a power failure. */
export interface RenameOrder {
  readonly kind: "rename";
  readonly copy: CopyName;
  readonly to: string;
  /** Labels to add or replace. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Removes an unused copy. One that does not exist counts as removed. */
export interface DiscardOrder {
  readonly kind: "discard";
  readonly copy: CopyName;
  /** It is refused unless the copy has had this hold ever since its last pass. */
  readonly holdId?: string;
}

/** No task that mounts one of these volumes starts on the node until the assignments no longer list the hold. */
export interface HoldOrder {
  readonly kind: "hold";
  readonly holdId: string;
  readonly names: readonly string[];
  /**
   * The hold ends by itself after this time, also without a manager. `sealed` lifts the limit just before the
   * current copy changes, and is refused unless the hold has lasted without a break.
   */
  readonly limitMs: number | "sealed";
}

export interface CopyProgress {
  readonly bytes: number;
  readonly totalBytes: number;
}
