/** What a feature adds to the orchestration of services. */

export interface OrchestrationFeature {}
