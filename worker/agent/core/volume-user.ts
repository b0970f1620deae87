/** What the fence needs to know of an assigned task. */
import type { NodeDescription } from "../../../shared/docker-api/node-spec.js";
import { macOf } from "../../../shared/model/mac-address.js";
import { whyUnfenceable } from "../../../shared/model/standby/unfenceable.js";
import type { VolumeUser } from "../../volumes/fence/core/fence-state.js";
import type { Assignment } from "./apply-assignments.js";
import { mountedVolumes } from "./held-tasks.js";

/** Undefined if the task mounts no local volume. */
export function volumeUserOf(
  assignment: Assignment | undefined,
  host: NodeDescription,
): VolumeUser | undefined {
  if (assignment === undefined) return undefined;
  const { task, template } = assignment;
  const volumeNames = mountedVolumes(assignment, host);
  if (template === undefined || volumeNames.length === 0) return undefined;
  const macs = (task.addresses ?? []).map(({ addresses }) => macOf(addresses));
  // Without an overlay network, a task has an address only on the ingress network.
  const refusal = whyUnfenceable(template.template, macs.length > 0 ? "attached" : "detached");
  return { taskId: task.id, volumeNames, macs, ...(refusal !== undefined && { refusal }) };
}
