/** Stands in for the autoscaler, which does not run in an `ApiFixture`. */
import {
  MEASURED_LOAD,
  type ObservedLoad,
} from "../../manager/features/autoscaling/core/show-autoscaling.js";
import type { ApiFixture } from "../setup/api-fixture.js";

/** The API then shows this load for every autoscaled service. */
export function setMeasuredLoad(api: ApiFixture, load: ObservedLoad): void {
  api.memory.set(MEASURED_LOAD, () => load);
}
