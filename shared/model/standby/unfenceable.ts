/** Which tasks the fence can cut off. It knows a task by its addresses on the cluster's networks. */
import type { TaskSpec } from "../../docker-api/task-spec.js";
import { overlayTargets } from "../network.js";

/**
 * Why the tasks of a template cannot mount a volume with a standby, with the remedy. Undefined if they can.
 * @param ingress whether the tasks are on the ingress network, because their service publishes a port there
 */
export function whyUnfenceable(
  template: TaskSpec,
  ingress: "attached" | "detached",
): string | undefined {
  const targets = (template.Networks ?? []).map(({ Target }) => Target);
  const isOnCluster = overlayTargets(template).length > 0 || ingress === "attached";
  if (targets.includes("host"))
    return "it uses the host's network, where Skep cannot cut it off before its standby starts; put it on an overlay network instead";
  if (isOnCluster || targets.includes("none")) return undefined;
  return "it is on no network of the cluster, so Skep cannot cut it off before its standby starts; put it on an overlay network";
}
