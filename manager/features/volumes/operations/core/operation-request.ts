/** What a user can ask for: the fields of each kind of operation that do not come from the leader. */
import type { NodeId } from "../../../../../shared/model/ids.js";
import type {
  ArchiveVerification,
  Listing,
  LocalBackup,
  LocalRestore,
  LocalRevert,
  Move,
  RestoreBeside,
  SetUp,
  Verification,
} from "../../../../../shared/records/volume-operation.js";

interface Scope {
  /** The keys of volumes of one group, or `CLUSTER_BACKUP`. `copy` and `snapshotId` refer to the first. */
  readonly volumes: readonly string[];
  readonly nodeId?: NodeId;
}

type Choices =
  | Pick<LocalBackup, "operation" | "ignoresMinimum" | "isByOperator">
  | Pick<
      LocalRestore,
      "operation" | "discardsCurrent" | "snapshotId" | "untilMs" | "usesRestoredCopy"
    >
  | Pick<LocalRevert, "operation" | "copy" | "fromStandby">
  | Pick<Move, "operation" | "ignoresMinimum" | "mayStop" | "nodeId">
  | Pick<Verification, "operation" | "snapshotId" | "untilMs">
  | Pick<ArchiveVerification, "operation" | "untilMs">
  | Pick<RestoreBeside, "operation" | "snapshotId" | "untilMs">
  | Pick<SetUp, "operation" | "rotatesKey">
  | Pick<Listing, "operation">;

export type OperationRequest = Choices & Scope;

export type RequestFor<Kind extends OperationRequest["operation"]> = Extract<
  OperationRequest,
  { operation: Kind }
>;
