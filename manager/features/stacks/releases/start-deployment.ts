/** Hands a deployment or a rollback to the leader, which carries it out as an operation with the lease's id. */
import type { DeploymentStart } from "../../../../shared/docker-api/deployment.js";
import type { Operation } from "../../../../shared/docker-api/operation.js";
import {
  FailedPreconditionError,
  InvalidArgumentError,
} from "../../../../shared/errors/cluster-error.js";
import { goesBack, PROGRESS_TIMEOUT_MS } from "../../../../shared/model/release.js";
import type { DeploymentState } from "../../../../shared/records/deployment.js";
import { findOperation } from "../../../leader/operations/core/read-operations.js";
import { beginOperation } from "../../../leader/operations/operation-records.js";
import type { Transaction } from "../../../store/store-access.js";
import { putPart } from "./deployment-parts.js";
import { beginDeployment, type Deployer, leaseOf } from "./deployments.js";

/** The kinds of operation that begin here, each with the role that may cancel it. */
export const DEPLOYMENT_KINDS = { deploy: "operator", rollback: "operator" } as const;

/**
 * A repeated call returns the same operation.
 * @throws FailedPreconditionError the caller does not hold the stack's lease
 */
export function startDeployment(
  tx: Transaction,
  deployer: Deployer,
  start: DeploymentStart,
): Operation {
  const { by, id, stack } = deployer;
  const {
    Rollback: rollback,
    TimeoutMs: timeoutMs = PROGRESS_TIMEOUT_MS,
    Undo: undo = "default",
    Wanted: wanted,
  } = start;
  // The keeper of operations uses "all" as the key for all of its subjects.
  if (id === "all") throw new InvalidArgumentError('a deployment cannot have the id "all"');
  const earlier = findOperation(tx.view, id);
  if (earlier?.deployment !== undefined && earlier.operation.Subject === stack)
    return earlier.operation;
  if (rollback !== undefined && !beginDeployment(tx, deployer, { Rollback: rollback }).IsGranted)
    throw new FailedPreconditionError(
      `another deployment of ${stack} is running: nothing was changed`,
    );
  const { release } = leaseOf(tx.view, deployer).facts;
  const isRollback = release.RollbackOf !== undefined;
  if (isRollback !== (wanted === undefined))
    throw new InvalidArgumentError(
      "a deployment that began with Source starts with Wanted, and any other with Rollback",
    );
  if (wanted !== undefined) {
    const hasSecrets = wanted.Services.some((service) => service.RegistryAuth !== undefined);
    putPart(tx, stack, "wanted", wanted, { hasSecrets });
  }
  const deployment: DeploymentState = {
    timeoutMs,
    undo: goesBack(release) || wanted?.Detach === true ? "never" : undo,
    allowsOutdatedVolumes: rollback?.AllowOutdatedVolumes === true,
    ...(rollback?.RestoreData === true && { restoresData: true }),
    stage: 0,
    deployed: [],
  };
  return beginOperation(tx, {
    id,
    kind: isRollback ? "rollback" : "deploy",
    subject: stack,
    by,
    deployment,
  });
}
