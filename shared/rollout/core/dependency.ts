/** What a service of a stack waits for before it is deployed. */

import { MINUTE_MS } from "../../core/time.js";

/**
 * For so long, `skep deploy` counts a task that is not healthy yet as not started, because its name does not work.
 * Docker's first check comes after 30 s. The wait has a limit, because the check may need the service that waits.
 */
export const REACHABLE_WAIT_MS = MINUTE_MS;

export type Condition = "service_started" | "service_healthy" | "service_completed_successfully";

export interface Dependency {
  /** The service that must be ready first. */
  readonly name: string;
  readonly condition: Condition;
  /** Whether an update of the dependency restarts the dependent service. */
  readonly restarts: boolean;
  /** If it is not required, its failure or its absence prevents nothing. */
  readonly isRequired: boolean;
}

export interface Dependent {
  readonly name: string;
  readonly dependencies: readonly Dependency[];
}
