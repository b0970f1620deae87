/** The leader runs the autoscaler, and the API and the metrics show what it has measured. */
import type { ManagerPart, PartContext } from "../../manager-feature.js";
import { Autoscaler } from "./autoscaler.js";
import { MEASURED_LOAD } from "./core/show-autoscaling.js";
import { LoadReader } from "./load-reader.js";

export function createPart(context: PartContext): ManagerPart {
  const { leads, memory } = context;
  return {
    loops() {
      const autoscaler = new Autoscaler({ ...context, load: new LoadReader(context) });
      memory.set(MEASURED_LOAD, (id) => (leads() ? autoscaler.loadOf(id) : undefined));
      return [autoscaler];
    },
  };
}
