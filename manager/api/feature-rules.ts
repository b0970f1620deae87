/** What a feature adds to the routes of the core: checks, warnings and kinds of operation. A check refuses by throwing. */
import type { ClientRole } from "../../shared/docker-api/client-certificate.js";
import type { CompleteSwarmSpec } from "../../shared/docker-api/defaults.js";
import type { Operation, OperationUser } from "../../shared/docker-api/operation.js";
import type { Service } from "../../shared/model/service.js";
import type { MonitoringFeature } from "../monitoring/monitoring-feature.js";
import type { OrchestrationFeature } from "../orchestration/orchestrator/core/orchestration-feature.js";
import type { StoreView } from "../store/core/view.js";
import type { Transaction } from "../store/store-access.js";
import type { ServiceRules } from "./core/service-rules.js";
import type { StoredFile } from "./lookup/core/file-kind.js";

export interface FeatureRules extends ServiceRules, MonitoringFeature, OrchestrationFeature {
  /** Refuses the changes of a user's transaction, which the view already has. The dry run of a deployment does not call it. */
  readonly checkWrites?: (tx: Transaction, role: ClientRole) => void;
  /** Refuses a service that a user has created or updated, also in a dry run. The view already has it. */
  readonly checkServiceChange?: CheckServiceChange;
  /** Refuses a user's rotation of a secret or a config, before the new version is stored. */
  readonly checkRotation?: (view: StoreView, current: StoredFile) => void;
  /** Checks and completes the feature's settings in a new spec of the cluster, before it is stored. */
  readonly acceptSettings?: (view: StoreView, spec: CompleteSwarmSpec) => AcceptedSettings;
  /** Refuses or prepares the run of a job that a user starts, before the run and its tasks are stored. */
  readonly acceptRun?: (tx: Transaction, service: Service) => void;
  /** Gives up the feature's own uses of a secret or a config that a user is about to remove. */
  readonly releaseFile?: (tx: Transaction, fileId: string) => void;

  /** Warns of the data that a secret has after its rotation. */
  readonly secretWarnings?: (view: StoreView, name: string) => readonly string[];
  /** Warns of the state of the cluster, in `GET /info`. */
  readonly clusterWarnings?: (view: StoreView) => readonly string[];

  /** The feature's kinds of operation, each with the role that may cancel it. */
  readonly operationKinds?: Readonly<Record<string, ClientRole>>;
  /** The feature's operations that are not stored in records of the kind `operation`. Only administrators cancel them. */
  readonly ownOperations?: OwnOperations;
}

/** @param unread the ids of the secrets and configs whose data a dry run does not have */
type CheckServiceChange = (
  view: StoreView,
  after: Service,
  before: Service | undefined,
  unread: ReadonlySet<string>,
) => void;

export interface AcceptedSettings {
  readonly spec: CompleteSwarmSpec;
  /** Runs after the spec is stored, if the client wants to follow the change as an operation. */
  readonly beginOperation: BeginOperation;
}

export type BeginOperation = (
  tx: Transaction,
  origin: { readonly id: string; readonly by: OperationUser },
) => void;

export interface OwnOperations {
  readonly list: (view: StoreView) => readonly Operation[];
  readonly findRunning: (view: StoreView, id: string) => Operation | undefined;
  readonly cancel: (tx: Transaction, id: string) => void;
}
