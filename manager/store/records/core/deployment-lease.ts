/** Fences the writes of a client that deploys a stack itself. */
import { FailedPreconditionError } from "../../../../shared/errors/cluster-error.js";
import type { StoreView } from "../../core/view.js";
import { listRecords } from "./read-records.js";

/**
 * Refuses the writes of a deployment that no longer has its lease.
 * @throws FailedPreconditionError
 */
export function checkDeploymentRuns(view: StoreView, id: string): void {
  if (!listRecords(view, "deployment").some(({ facts }) => facts.id === id))
    throw new LeaseLostError();
}

export class LeaseLostError extends FailedPreconditionError {
  constructor() {
    super(
      "this deployment has lost its lease, because its client was out of contact or its stack was removed: see `skep history`, and run it again",
    );
  }
}
