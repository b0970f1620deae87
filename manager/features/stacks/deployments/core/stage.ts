/**
 * The stages of a deployment or a rollback. The leader derives them from the dry run and stores them before
 * the first change, so a later release of Skep must be able to read them.
 */
import type { FileName, PlannedImport } from "../../../../../shared/docker-api/deployment.js";
import type { NetworkCreateRequest } from "../../../../../shared/docker-api/network.js";
import type { RouteMove, RouteSwitch } from "../../../../../shared/docker-api/routes.js";
import type { VolumeMove } from "../../../../../shared/docker-api/stack-plan.js";
import type { ServiceId } from "../../../../../shared/model/ids.js";
import type { Dependent } from "../../../../../shared/rollout/core/dependency.js";

export interface StagedPlan {
  readonly stages: readonly Stage[];
  readonly moves: readonly RouteMove[];
  readonly volumeMoves?: readonly VolumeMove[];
  readonly isDetached: boolean;
  readonly warnings?: readonly string[];
}

export type Stage =
  /** This stage is a single write. */
  | { readonly kind: "act"; readonly action: Action }
  | { readonly kind: "roll-out"; readonly services: readonly StagedService[] }
  /** Waits until no removed task writes to these volumes and folders. */
  | { readonly kind: "await-writers"; readonly sources: readonly string[] }
  | ({ readonly kind: "check-image" } & ImageCheck)
  | RouteStage
  | RestoreStage
  | ({ readonly kind: "import-directories" } & PlannedImport)
  /** Waits until the volumes with a standby are in their pools. `added` has the sources that get their standby now. */
  | { readonly kind: "await-conversions"; readonly added: readonly string[] }
  | { readonly kind: "remove-unused-files" };

/** Returns the stack's volumes to the snapshot before a release. */
export interface RestoreStage {
  readonly kind: "restore-data";
  /** The number of that release. */
  readonly release: number;
  /** The id of each volume's copy. The list is empty if an undo has no snapshot. */
  readonly copies: readonly { readonly key: string; readonly id: string }[];
  /** An undo restores the snapshot only if nothing may have served since. */
  readonly isUndo: boolean;
  /** The names of the services that the rollback changes or removes. Their newer version must not run on the restored data. */
  readonly services: readonly string[];
  /** The names of the migrations whose work the restore takes back. */
  readonly migrations: readonly string[];
}

/** A check that nodes can get the image of a wanted service. A leader of release 0.5.0 checks only `nodeId`. */
export interface ImageCheck {
  readonly service: string;
  readonly nodeId: string;
  readonly otherNodeIds?: readonly string[];
}

/** `name` is the name of the one-off task on one node. */
export type ImageCheckAction =
  | {
      readonly kind: "begin-image-check";
      readonly name: string;
      readonly service: string;
      readonly nodeId: string;
    }
  | { readonly kind: "renew-image-check"; readonly id: ServiceId }
  | { readonly kind: "end-image-check"; readonly ids: readonly ServiceId[] };

export type RouteStage =
  /** The three stages of a switch. Until `await-requests`, an early end gives the routes back. */
  | { readonly kind: "switch-routes" | "await-delivery" | "await-requests" }
  | {
      readonly kind: "await-routes" | "await-address-jobs" | "try-routes";
      readonly services: readonly string[];
    };

export type Action =
  | ImageCheckAction
  | { readonly kind: "serve-routes"; readonly change: RouteSwitch }
  | { readonly kind: "create-network"; readonly network: NetworkCreateRequest }
  /** Removes the stack's label from a secret that came from a file until now, and is generated from now on. */
  | { readonly kind: "adopt-secret"; readonly name: string }
  | {
      readonly kind: "put-file" | "label-file" | "restore-file" | "remove-file";
      readonly file: FileName;
    }
  /** Gives a service outside the stack the new version of a file. */
  | { readonly kind: "rotate-in-service"; readonly file: FileName; readonly name: string }
  | {
      readonly kind: "remove-service";
      readonly id: string;
      readonly name: string;
      readonly isReplaced?: boolean;
    }
  | { readonly kind: "stop-services" | "restart-services"; readonly names: readonly string[] }
  | { readonly kind: "deploy-service"; readonly service: StagedService };

/** A service in a stage. All its names have the stack's prefix. */
export interface StagedService extends Dependent {
  /** `put` writes the wanted spec, and `restore` the spec of the rollback's target. `keep` only awaits the service. */
  readonly write: "put" | "restore" | "keep";
  /** The id of a service of this name that no update can turn into this one. It is removed first. */
  readonly replaces?: string | undefined;
  /** The addresses of the routes that the service must serve until the switch. */
  readonly keptRoutes?: readonly string[];
  /** The tasks are replaced even if the spec is unchanged. */
  readonly isForced?: boolean;
  /** The task template changes, so the new revision records the Git commit. */
  readonly createsRevision?: boolean;
  readonly isLongRunning?: boolean;
  /** The file leaves it open if the service is a server. A rollback does not say. */
  readonly mayRunOnce?: boolean;
  /** When the release's snapshot is due at the latest. `before-start`: the old tasks stop first, so it can wait for that. */
  readonly snapshot?: "before-write" | "before-start";
}

export function stagedServices(stages: readonly Stage[]): StagedService[] {
  return stages.filter((stage) => stage.kind === "roll-out").flatMap((stage) => stage.services);
}

/** The names of the services that any stage writes. A later stage may only await such a service. */
export function changedServices({ stages }: StagedPlan): ReadonlySet<string> {
  const written = stagedServices(stages).filter(({ write }) => write !== "keep");
  return new Set(written.map(({ name }) => name));
}
