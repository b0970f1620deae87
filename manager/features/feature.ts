/** What a feature may bring. Each part of the core declares what it takes from features. */
import type { ApiFeature } from "../api/api-feature.js";
import type { ManagerFeature } from "../manager-feature.js";

export type Feature = ApiFeature & ManagerFeature;
