/** The leader carries out the drains. */
import type { ManagerPart, PartContext } from "../../manager-feature.js";
import { drainKeeper } from "./drains.js";

export function createPart(context: PartContext): ManagerPart {
  return { loops: () => [drainKeeper(context)] };
}
