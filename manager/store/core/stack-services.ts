/** Finds the services of a stack, which only their label ties to it. */
import { type Service, serviceName } from "../../../shared/model/service.js";
import { STACK_LABEL } from "../../../shared/model/stack.js";
import type { StoreView } from "./view.js";

/** Ordered by name. */
export function servicesOf(view: StoreView, stack: string): Service[] {
  return view
    .services()
    .filter(({ frame }) => frame.Labels?.[STACK_LABEL] === stack)
    .sort((a, b) => (serviceName(a.frame) < serviceName(b.frame) ? -1 : 1));
}
