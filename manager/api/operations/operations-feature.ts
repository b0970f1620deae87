/** What the routes for operations take from a feature. */
import type { ClientRole } from "../../../shared/docker-api/client-certificate.js";
import type { Operation } from "../../../shared/docker-api/operation.js";
import type { StoreView } from "../../store/core/view.js";
import type { Transaction } from "../../store/store-access.js";

export interface OperationsFeature {
  /** The feature's kinds of operation, each with the role that may cancel it. */
  readonly operationKinds?: Readonly<Record<string, ClientRole>>;
  /** The feature's operations that are not stored in records of the kind `operation`. Only administrators cancel them. */
  readonly ownOperations?: OwnOperations;
}

export interface OwnOperations {
  readonly list: (view: StoreView) => readonly Operation[];
  readonly findRunning: (view: StoreView, id: string) => Operation | undefined;
  readonly cancel: (tx: Transaction, id: string) => void;
}
