/** The leader calls the outside monitor. */
import type { ManagerPart, PartContext } from "../../manager-feature.js";
import { monitorCaller } from "./monitor-caller.js";

export function createPart(context: PartContext): ManagerPart {
  return { loops: () => [monitorCaller(context)] };
}
