/** What a feature adds to the pure decisions about a service. */
import type { ServiceExplanation } from "../../../shared/docker-api/plan-and-explain.js";
import type { ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import type { TaskSpec } from "../../../shared/docker-api/task-spec.js";
import type { Service } from "../../../shared/model/service.js";
import type { FeatureMemory } from "../../leader/core/feature-memory.js";
import type { StoreView } from "../../store/core/view.js";

export interface ServiceRules {
  /** Refuses a completed spec that is invalid in any state of the cluster. */
  readonly checkSpec?: (spec: ServiceSpec) => void;
  /** Refuses the return to a revision. The spec has that revision's template and the present settings. */
  readonly checkRevision?: (spec: ServiceSpec) => void;
  /** Warns of what a change does to the service's data, in whole sentences that precede all other warnings. */
  readonly dataWarnings?: (view: StoreView, changed: ChangedService) => readonly string[];
  /** Warns of what the dry run of a change has shown, given the states before and after it. */
  readonly dryRunWarnings?: (
    before: StoreView,
    after: StoreView,
    service: Service,
  ) => readonly string[];
  /** Warns of settings without the expected effect, in sentences that follow the service's name. */
  readonly serviceWarnings?: (view: StoreView, changed: ChangedService) => readonly string[];
  /** Warns the client that has created or updated one service, or has planned that. */
  readonly requestWarnings?: (view: StoreView, request: AnsweredRequest) => readonly string[];
  /** Warns of a service as a stack's file has it, without any defaults. */
  readonly stackFileWarnings?: (spec: ServiceSpec) => readonly string[];
  /** Adds to the explanation of a service. Its `Circumstances` join the others. */
  readonly explainService?: (
    service: Service,
    input: ExplanationInput,
  ) => Partial<ServiceExplanation>;
}

export interface ChangedService {
  readonly service: Service;
  readonly template: TaskSpec;
  /** The service before the change. It is undefined for a new service. */
  readonly before: Service | undefined;
}

export interface AnsweredRequest {
  readonly after: Service;
  readonly before: Service | undefined;
  readonly isPlan: boolean;
  /** The client has written the spec anew, as `stack deploy` does, and has not edited the stored one. */
  readonly replacesSpec?: boolean | undefined;
  /** The number of replicas that the client has chosen, or has read. */
  readonly askedReplicas?: number | undefined;
}

export interface ExplanationInput {
  readonly view: StoreView;
  readonly atMs: number;
  readonly memory: FeatureMemory;
}
