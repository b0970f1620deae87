/** The leader carries out deployments, and watches their releases. */
import type { ManagerPart, PartContext } from "../../manager-feature.js";
import { releaseLoops } from "./deployments/release-loops.js";

export function createPart(context: PartContext): ManagerPart {
  return { loops: () => releaseLoops(context) };
}
