/** The records of one name while the steps of `reconcileVolumes` edit them. */
import type { NodeId } from "../../../../../shared/model/ids.js";
import type { Service } from "../../../../../shared/model/service.js";
import { volumesStay } from "../../../../../shared/model/volumes/local-volumes.js";
import type { Volume, VolumeCopy } from "../../../../../shared/records/volume.js";
import { epochOf } from "../../../../store/core/epoch.js";
import type { StoreView } from "../../../../store/core/view.js";
import { userOfSlot } from "../model/mounts.js";
import type { Report } from "../model/reports.js";
import { currentNode, emptyVolume, hasBackups } from "../model/volume-state.js";
import { Claims } from "./claims.js";

export interface VolumeInput {
  readonly name: string;
  readonly stored: readonly Volume[];
  /** By default, a copy that no record has begins a lineage of its own. */
  readonly lineageOfNewCopies?: string;
  /** The copies that the nodes have, including those that were set aside under another name. */
  readonly reports: readonly Report[];
  /** The services that mount the name literally, and not through a template such as `data-{{.Task.Slot}}`. */
  readonly services: readonly Service[];
  /** The policy of the replicated or shared data that has the name as its key. */
  readonly distributedPolicy?: Volume["policy"];
  /** The keys of the volumes that are in an operation, which alone changes their current copies. */
  readonly busyKeys: ReadonlySet<string>;
  /** The keys in `busyKeys` whose operation is a backup, which uses no kept copy. */
  readonly backingUpKeys: ReadonlySet<string>;
  /** The keys of the volumes in an automatic verification, which concerns only their scratch copies. */
  readonly verifyingKeys: ReadonlySet<string>;
  /** The stored volumes of any name that have the slot. Absent if no service of the cluster asks for a standby. */
  readonly volumesOfSlot?: (slot: string) => readonly Volume[];
}

/** A copy that has got the volume's name since the record was stored. Only a candidate can replace the current copy. */
export interface Candidate {
  readonly copy: VolumeCopy;
  readonly report: Report;
}

/** Its `slots` stay the stored ones until the last step. Changes go to `Draft.volumeOfSlot`. */
export interface DraftVolume extends Volume {
  copies: VolumeCopy[];
  readonly candidates: Candidate[];
  /** The copies that have disappeared from their nodes since the record was stored. */
  readonly removedCopies: VolumeCopy[];
}

export class Draft {
  readonly view: StoreView;
  readonly input: VolumeInput;
  readonly claims: Claims;
  /** A slot has at most one volume of the name. */
  readonly volumeOfSlot = new Map<string, DraftVolume>();
  /** The volume whose copy has the name on each node, or had it until now. A node has at most one such copy. */
  readonly volumeOnNode = new Map<NodeId, DraftVolume>();
  readonly #volumes = new Map<string, DraftVolume>();

  constructor(view: StoreView, input: VolumeInput) {
    this.view = view;
    this.input = input;
    this.claims = new Claims(view, input.name, input.reports);
    for (const stored of input.stored) {
      const volume = this.#add(inEpoch(stored, epochOf(view)));
      // Records are stored one by one, so two of them can name a slot. The one with copies takes precedence.
      for (const slot of volume.slots)
        if (!this.volumeOfSlot.has(slot) || volume.copies.length > 0)
          this.volumeOfSlot.set(slot, volume);
    }
  }

  /** The stored volumes come first, then the new ones in the order of their creation. */
  volumes(): DraftVolume[] {
    return [...this.#volumes.values()];
  }

  volumeOfKey(key: string): DraftVolume | undefined {
    return this.#volumes.get(key);
  }

  /** The key is the plain name if that is free, and otherwise `NAME@SUFFIX`. */
  createVolume(suffix: string): DraftVolume {
    const { name } = this.input;
    let key = this.#volumes.has(name) ? `${name}@${suffix}` : name;
    for (let count = 2; this.#volumes.has(key); count++) key = `${name}@${suffix}-${count}`;
    return this.#add(emptyVolume(this.view, key));
  }

  /** Whether an operation, such as a restore or a move, works on the volume. */
  isBusy({ key }: Volume): boolean {
    return this.input.busyKeys.has(key);
  }

  /** Whether the slot has a volume, and does not leave it behind when its task goes to another node. */
  isTied(slot: string): boolean {
    const volume = this.volumeOfSlot.get(slot);
    if (volume === undefined) return false;
    const labels = userOfSlot(this.view, slot)?.service.frame.Labels;
    const matters = hasBackups(volume) || volume.standby !== undefined;
    return volumesStay(labels) || matters || this.isBusy(volume);
  }

  /**
   * Whether the volume has no current copy on a node of the cluster, and no candidate for it. Step 2 asks this, so
   * that a lost volume that has just got a candidate is not given a second one for being lost.
   */
  isLost(volume: DraftVolume): boolean {
    return currentNode(this.view, volume) === undefined && volume.candidates.length === 0;
  }

  #add(volume: Volume): DraftVolume {
    // The steps modify copies, and the stored ones belong to the store.
    const copies = volume.copies.map((copy) => ({ ...copy }));
    const added = { ...volume, copies, candidates: [], removedCopies: [] };
    this.#volumes.set(volume.key, added);
    return added;
  }
}

/**
 * The disks may be ahead of a restored state, so its pending renames and removals of scratch copies and snapshots are cancelled.
 * The snapshot before a release may have been restored and written to since, so it becomes an ordinary kept copy.
 * The current copy gets a `doubt`, by which the later steps know that the record may be older than the disks.
 */
function inEpoch(volume: Volume, epoch: number): Volume {
  if (volume.epoch === epoch) return volume;
  const copies = volume.copies.map(
    ({ chosenAtMs: _outdated, renameTo: _cancelled, snapshot: _snapshot, ...copy }): VolumeCopy =>
      copy.role === "current" ? { doubt: "earlier-epoch", ...copy } : { ...copy, role: "kept" },
  );
  const { snapshotsToDrop: _cancelled, unusedSnapshots: _outdated, ...kept } = volume;
  return { ...kept, epoch, copies };
}
