/** The checks and the audit entries that every write of a user gets, from a route or from an operation. */
import type { OperationUser } from "../../../shared/docker-api/operation.js";
import { checkNotReserved, type ReservedPrefix } from "../../../shared/model/reserved-secrets.js";
import type { Transaction } from "../../store/store-access.js";
import type { FeatureRules } from "../feature-rules.js";
import { checkServiceChanges } from "./check-service-changes.js";
import { describeChanges } from "./core/describe-changes.js";

/**
 * Applies the limits of the user's role to the changes so far, and adds their audit entries.
 * Call it once in a transaction.
 * @throws PermissionDeniedError, InvalidArgumentError
 */
export function checkWritesOf(
  tx: Transaction,
  by: OperationUser,
  features: readonly FeatureRules[],
  ownSecrets?: ReservedPrefix,
): void {
  const client = { user: by.User, role: by.Role, address: by.Address, agent: by.Agent };
  const { changes, view } = tx;
  for (const { after, before, type } of changes)
    if (type === "secret")
      for (const secret of [before, after]) checkNotReserved(secret?.spec.Name, ownSecrets);
  for (const feature of features) feature.checkWrites?.(tx, client.role);
  checkServiceChanges(view, changes, { client, features });
  for (const change of describeChanges(view, changes))
    tx.record({ ...client, ...change, outcome: "done", attempts: 1 });
}
