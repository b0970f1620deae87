/** What a service of a stack waits for before it is deployed. */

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
