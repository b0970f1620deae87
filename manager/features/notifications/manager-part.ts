/** Every manager keeps the recent notifications, and the leader delivers them. */
import type { ManagerPart, PartContext } from "../../manager-feature.js";
import { Notifier } from "./notifier.js";

export function createPart(context: PartContext): ManagerPart {
  const notifier = new Notifier(context.manager.events, context);
  return { loops: () => [notifier] };
}
