/** What a feature adds to the API. Routes read the rules of all features, so the rules cannot name routes. */
import type { ApiContext } from "./api-context.js";
import type { FeatureRules } from "./feature-rules.js";
import type { RequestHandler } from "./request-handler.js";
import type { Route } from "./route.js";

export interface ApiFeature extends FeatureRules {
  readonly routes?: readonly Route[];
  /** Serves the requests that `proxiedRoute` declares, if they are not for the engine. */
  readonly handler?: (context: ApiContext) => RequestHandler;
}
