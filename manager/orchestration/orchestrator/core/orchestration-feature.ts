/** What a feature adds to the orchestration of services. */
import type { SeenRenewal } from "../../../../shared/model/lease.js";
import type { Action } from "./action.js";
import type { ServiceContext } from "./service-context.js";

export interface OrchestrationFeature {
  /**
   * Plans a service in place of the orchestrator, also in dry runs, or returns undefined at once if
   * the service is not the feature's.
   * @param lease the `lease` of the service's last plan in this term
   */
  readonly planService?: (
    context: ServiceContext,
    lease: SeenRenewal | undefined,
  ) => FeaturePlan | undefined;
}

export interface FeaturePlan {
  readonly actions: readonly Action[];
  /** Plan again after this time. */
  readonly wakeInMs?: number;
  /** Plan again at this time of the wall clock. A dry run does not wait for it. */
  readonly dueAtMs?: number;
  /** When the leader saw the last renewal, if the service has a lease. */
  readonly lease?: SeenRenewal;
}
